/// Writes Prometheus's text format, version 0.0.4.
struct MetricsText {
  typealias Labels = [(name: String, value: String)]
  /// A sample without a value is left out.
  typealias Sample = (labels: Labels, value: Double?)

  private(set) var text: String = ""

  mutating func gauge(_ name: String, _ help: String, _ value: Double?) { gauge(name, help, [([], value)]) }

  mutating func gauge(_ name: String, _ help: String, _ samples: [Sample]) { family(name, "gauge", help, samples) }

  mutating func counter(_ name: String, _ help: String, _ samples: [Sample]) {
    assert(name.hasSuffix("_total"))
    family(name, "counter", help, samples)
  }

  mutating func histogram(_ name: String, _ help: String, _ histogram: Histogram) {
    family(name, "histogram", help, [])
    for (bound, count) in zip(histogram.bounds, histogram.counts) {
      write(name + "_bucket", ([("le", Self.number(bound))], Double(count)))
    }
    write(name + "_bucket", ([("le", "+Inf")], Double(histogram.count)))
    write(name + "_sum", ([], histogram.sum))
    write(name + "_count", ([], Double(histogram.count)))
  }

  private mutating func family(_ name: String, _ type: String, _ help: String, _ samples: [Sample]) {
    text += "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
    for sample in samples { write(name, sample) }
  }

  private mutating func write(_ name: String, _ sample: Sample) {
    guard let value = sample.value, value.isFinite else { return }
    let labels = sample.labels.map { "\($0.name)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
    text += "\(name)\(labels.isEmpty ? "" : "{\(labels)}") \(Self.number(value))\n"
  }

  private static func number(_ value: Double) -> String { Int64(exactly: value).map(String.init) ?? "\(value)" }

  private static func escaped(_ value: String) -> String {
    var result = ""
    for scalar in value.unicodeScalars {
      switch scalar {
      case "\\", "\"": result += "\\\(scalar)"
      case "\n": result += "\\n"
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}

struct Histogram: Sendable {
  let bounds: [Double]
  /// Cumulative, one for each bound.
  private(set) var counts: [Int]
  private(set) var count: Int = 0
  private(set) var sum: Double = 0

  init(bounds: [Double]) {
    self.bounds = bounds
    counts = bounds.map { _ in 0 }
  }

  mutating func add(_ value: Double) {
    for index in bounds.indices where value <= bounds[index] { counts[index] += 1 }
    count += 1
    sum += value
  }
}
