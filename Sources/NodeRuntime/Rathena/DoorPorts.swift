package import EventLoop
package import Wire

/// Tests whether TCP ports accept connections: a new address at once, and each one again after `period`.
package final class DoorPorts {
  /// A door that was opened at a router is used this soon.
  package static let period = Nanoseconds.seconds(30)
  private static let patience = Nanoseconds.seconds(5)
  /// Further addresses wait for a later tick.
  private static let trialLimit: Int = 64

  private let loop: Loop
  private let found: (Endpoint, Bool) -> Void
  private var trials: [(address: Endpoint, stream: EventLoop.Stream)] = []
  private var nextAt: [Endpoint: UInt64] = [:]

  /// - Parameter found: hears of each address, every time, whether its port was open.
  package init(_ loop: Loop, found: @escaping (Endpoint, Bool) -> Void) {
    self.loop = loop
    self.found = found
  }

  package func tick(at monotonic: UInt64, _ addresses: [Endpoint]) {
    let wanted = Set(addresses)
    nextAt = nextAt.filter { wanted.contains($0.key) }
    for address in addresses where monotonic >= nextAt[address] ?? 0 && trials.count < DoorPorts.trialLimit {
      nextAt[address] = monotonic &+ DoorPorts.period
      if let stream = try? loop.connect(to: address, within: DoorPorts.patience, client: self) {
        trials.append((address, stream))
      } else {
        found(address, false)
      }
    }
  }

  package func close() { for trial in trials { trial.stream.reset() } }

  private func end(_ stream: EventLoop.Stream, isOpen: Bool) {
    guard let index = trials.firstIndex(where: { $0.stream === stream }) else { return }
    found(trials.remove(at: index).address, isOpen)
  }
}

extension DoorPorts: StreamClient {
  package func connected(_ stream: EventLoop.Stream) {
    end(stream, isOpen: true)
    stream.reset()
  }

  package func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {}
  package func ended(_ stream: EventLoop.Stream) { stream.reset() }

  package func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    if error != nil { end(stream, isOpen: false) } else { trials.removeAll { $0.stream === stream } }
  }
}
