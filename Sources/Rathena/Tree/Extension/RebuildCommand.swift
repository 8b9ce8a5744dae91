import Glibc

/// The shell command that rebuilds a tree's map-server, and nothing else, with the build system that was configured last.
package enum RebuildCommand {
  /// One compiler per core. Each needs up to 2 GB for rAthena's largest sources.
  package static var jobs: Int {
    let memory = sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
    return max(1, min(sysconf(Int32(_SC_NPROCESSORS_ONLN)), memory / 2_000_000_000))
  }

  package static func text(for root: String, jobs: Int = RebuildCommand.jobs) -> String {
    let tree = SourceTree(root: root)
    let build =
      if let folder = cmakeFolder(of: tree) {
        "cmake --build \(Quoting.shell(folder)) --target map-server --parallel \(jobs)"
      } else if tree.has("Makefile") {
        "make map -j\(jobs)"
      } else if !tree.has("configure"), tree.has("CMakeLists.txt") {
        "cmake -B build && cmake --build build --parallel \(jobs)"
      } else {
        "./configure && make server -j\(jobs)"
      }
    return "cd \(Quoting.shell(root)) && \(build)"
  }

  private static func cmakeFolder(of tree: SourceTree) -> String? {
    let folders = (["."] + tree.folders).filter { tree.has($0 + "/CMakeCache.txt") }
    guard let origin = CompileCommand(tree).origin else { return folders.first }
    return folders.first { origin.hasPrefix($0 + "/") }
  }
}
