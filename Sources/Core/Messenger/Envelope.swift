import Wire

/// Orders the messages of one host.
struct Serial: Hashable, Sendable {
  /// Differs between the starts of a node. Messages end with their link, so an earlier run never follows a later one.
  let run: UInt64
  var count: UInt64 = 0

  func precedes(_ other: Serial) -> Bool { run == other.run && count < other.count }

  mutating func next() -> Serial {
    count += 1
    return self
  }
}

/// Layout: {kind 1, subject 1, run 8, count 8, life 4, body to the end}.
struct Envelope: Sendable {
  enum Kind: UInt8 {
    case call = 1
    /// This and a refusal have the serial of their call.
    case answer = 2
    /// The body is the reason, as text.
    case refusal = 3
    case publication = 4
  }

  let kind: Kind
  /// A later release may send one that `MessageSubject` lacks.
  let subject: UInt8
  let serial: Serial
  /// What is left of a publication's life, in milliseconds.
  var life: UInt32 = 0
  let body: [UInt8]

  var bytes: [UInt8] { [kind.rawValue, subject] + little(serial.run, serial.count) + little(life) + body }
}

extension Envelope {
  init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      guard let kind = Kind(rawValue: try reader.u8()) else { throw .invalid }
      return try Envelope(
        kind: kind, subject: reader.u8(), serial: Serial(run: reader.u64(), count: reader.u64()), life: reader.u32(),
        body: reader.restAsBytes())
    }
  }
}

/// An envelope on its way.
struct Parcel: Sendable {
  let envelope: Envelope
  let route: Route
  let host: HostID
}
