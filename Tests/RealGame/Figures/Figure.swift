import Glibc
import MeshLab

/// One measured value, for the suite's log.
struct Figure {
  var what: String
  var measured: Double
  var unit: String
  var reference: String?
  var referenceMeasured: Double?

  /// A benchmark's sizes, from the environment.
  static func numbers(in variable: String) throws -> [Int]? {
    try getenv(variable).map { String(cString: $0) }?.split(separator: ",").map { word in
      guard let number = Int(word), (1...5_000).contains(number) else {
        throw LabError("\(variable) takes numbers from 1 to 5000, and has '\(word)'")
      }
      return number
    }
  }

  /// A percentile of times in seconds.
  static func milliseconds(_ values: [Double], at percent: Int) -> Double {
    values.isEmpty ? .nan : 1_000 * values.sorted()[values.count * percent / 100]
  }

  /// One line for each process that takes at least 0.5 % of a core.
  static func note(_ loads: [ProcessLoads.Load], title: String) {
    for load in loads where load.share >= 0.005 {
      Report.write("figure: \(title): \(load.name): \((100 * load.share).shown) % of a core, \(Int(load.megabytes)) MB")
    }
  }

  static func note(_ figures: [Figure]) {
    for figure in figures {
      let beside = figure.referenceMeasured.map { "; \(figure.reference ?? "") \($0.shown) \(figure.unit)" } ?? ""
      Report.write("figure: \(figure.what): \(figure.measured.shown) \(figure.unit)\(beside)")
    }
  }
}
