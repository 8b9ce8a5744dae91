package import MeshLab

/// Makes `mesh-ctl` draw the same keys, ring seeds and world salts in every run of a test, so that shards get the same hosts.
///
/// It preloads a library that no package contains. The product therefore has no switch that could weaken a real key.
package enum SeededDraws {
  private static let source: String = String(#filePath.dropLast("SeededDraws.swift".count)) + "seeded_draws.c"

  /// Returns `NAME=value` words for env(1), which must start `mesh-ctl` directly.
  ///
  /// - Parameters:
  ///   - seed: networks that run at the same time need different seeds, or they are one network.
  ///   - folder: gets the folder `draws`. All commands of one network must use the same.
  package static func environment(seed: String, in folder: String) throws(LabError) -> [String] {
    let draws: String = folder + "/draws"
    let library: String = draws + "/seeded_draws.so"
    try LabCommand.demand(["mkdir", "-p", "-m", "777", draws], folder: folder)
    try LabCommand.demand(["cc", "-shared", "-fPIC", "-o", library, source], folder: folder)
    return ["LD_PRELOAD=\(library)", "DRAWS_SEED=\(seed)", "DRAWS_FOLDER=\(draws)"]
  }
}

extension Lab.Options {
  /// For a lab with `SeededDraws`. By default each calling function has its own seed.
  package static func seeded(binaries: String, seed: String = #function) -> Lab.Options {
    var options: Lab.Options = Lab.Options(binaries: binaries)
    options.controlEnvironment = { folder throws(LabError) in try SeededDraws.environment(seed: seed, in: folder) }
    return options
  }
}
