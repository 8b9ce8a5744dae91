import RathenaProtocol
import Wire

/// What waits for the multiplexer while `@bridge` has no lease, and another bridge could take over.
///
/// The multiplexer stands still, and keeps its state and its link. If the lease returns in the same epoch, no other bridge
/// has served. Messages of hosts wait in `HostAdmission`.
struct BridgePause {
  private enum Waiting {
    case input(MultiplexerInput)
    case bytes([UInt8], isChecked: Bool)
  }

  /// Bytes. A bridge that is cut off still hears what the char-server tells all map-servers.
  private static let limit: Int = 64 << 20
  private static let costOfInput: Int = 256

  /// Monotonic.
  let start: UInt64
  private(set) var timers: [Timer] = []
  private var waiting: [Waiting] = []
  private var size: Int = 0

  init(at start: UInt64) { self.start = start }

  var isFull: Bool { size > BridgePause.limit }

  var charServerBytes: [[UInt8]] { waiting.compactMap { if case .bytes(let bytes, _) = $0 { bytes } else { nil } } }

  mutating func keep(_ input: MultiplexerInput) {
    size += BridgePause.costOfInput
    switch input {
    case .upstream(let bytes): keep(bytes, isChecked: true)
    case .upstreamAbandoned(let bytes): keep(bytes, isChecked: false)
    case .deadline(let timer): timers.append(timer)
    // These come again every second.
    case .probeServers, .vacate: break
    case .frame, .leftSave, .relay: preconditionFailure("a host's message was applied without a lease")
    default: waiting.append(.input(input))
    }
  }

  private mutating func keep(_ bytes: UnsafeRawBufferPointer, isChecked: Bool) {
    size += bytes.count
    waiting.append(.bytes([UInt8](bytes), isChecked: isChecked))
  }

  /// Everything except the timers, in its order.
  func forEachInput(_ body: (MultiplexerInput) -> Void) {
    for item in waiting {
      switch item {
      case .input(let input): body(input)
      case .bytes(let bytes, let isChecked):
        bytes.withUnsafeBytes { body(isChecked ? .upstream($0) : .upstreamAbandoned($0)) }
      }
    }
  }
}
