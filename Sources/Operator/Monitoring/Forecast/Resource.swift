import Control

/// A quantity that the history records.
package enum Resource: String, Encodable, Sendable {
  /// Of the whole mesh.
  case players, cores
  case memoryBytes = "memory_bytes"
  /// Of one host.
  case cpu, memory, rtt

  var noun: String {
    switch self {
    case .players: "players"
    case .cores, .cpu: "CPU use"
    case .memoryBytes, .memory: "memory use"
    case .rtt: "round trip"
    }
  }

  func shown(_ value: Double) -> String {
    switch self {
    case .players: Figures.decimal(value, 0)
    case .cores: Figures.decimal(value, 1) + " cores"
    case .memoryBytes: Figures.bytes(UInt64(exactly: value.rounded()) ?? .max)
    case .cpu, .memory: Figures.percent(value)
    case .rtt: Figures.short(value)
    }
  }
}
