package import RathenaProtocol
package import Wire

/// One end of a conversation, as a part in the play knows it.
package enum ConnectionID: Hashable, Comparable, Sendable {
  /// Somebody has connected to the part.
  case accepted(UInt64)
  /// The part has connected to somebody; it chooses the number.
  case own(UInt64)
}

/// Everything that can happen to a part. Bytes are valid during the call only.
package enum PartInput {
  /// A connection stands: one that was accepted, or one that the part has asked for.
  case opened(ConnectionID)
  case received(ConnectionID, UnsafeRawBufferPointer)
  /// The far side has ended it, or it could not be made. Not told of what the part closes itself.
  case closed(ConnectionID)
  /// `deadline` has passed.
  case due
  /// SIGTERM.
  case stop
}

/// What a part wants done, in this order.
package enum PartStep: Hashable, Sendable {
  case send(ConnectionID, [UInt8])
  case connect(ConnectionID, LinkAddress)
  /// After what was sent has arrived.
  case close(ConnectionID)
  /// For whoever looks on.
  case report(FlatObject)
  /// For the file that outlives the process.
  case record(FlatObject)
  /// The process ends with this code, after what was sent has arrived.
  case end(Int32)
  /// The process is gone at once, and whatever it had begun to say.
  case die(Int32)
}

/// Pure: a value that is fed with bytes and times. A char-server, a map-server, and players.
package protocol Part {
  /// - Parameter now: nanoseconds of the monotonic clock.
  mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects)
  /// When it must be told `due` at the latest.
  var deadline: UInt64? { get }
}

package struct PartEffects {
  package var steps: [PartStep] = []

  package init() {}

  /// Bytes that a writer makes, `size` at most.
  mutating func send(_ connection: ConnectionID, _ size: Int, _ body: (inout Writer) -> Void) {
    steps.append(.send(connection, .written(size, body)))
  }

  func sends(to connection: ConnectionID) -> Bool {
    steps.contains { if case .send(connection, _) = $0 { true } else { false } }
  }

  mutating func report(_ event: String, _ fields: KeyValuePairs<String, FlatValue> = [:]) {
    steps.append(.report(FlatObject(event: event, fields)))
  }
}

extension [UInt8] {
  /// What `body` writes, `size` bytes at most.
  package static func written(_ size: Int, _ body: (inout Writer) -> Void) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      body(&writer)
      precondition(!writer.overflowed, "a frame of more than \(size) bytes")
      count = writer.count
    }
  }
}
