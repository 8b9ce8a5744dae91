import RathenaProtocol
import Wire

/// The recent output of the player streams that another door may take over (`docs/design/protocols.md`).
struct KeptStreams {
  struct Handover {
    /// The map-server's output from the requested offset on.
    let output: [UInt8]
    /// How far the map-server has the client's bytes.
    let delivered: UInt64
    let isForcedOut: Bool
  }

  /// Output is kept in two parts. The older one is dropped when the newer one is full or old enough.
  private struct Record {
    let token: UInt64
    /// Of the stream at earlier doors. A client that has missed the answer to a resume has only a ticket of one of those.
    var formerNames: [PlayerStream] = []
    /// The offset of the first byte of `older`.
    var start: UInt64 = 0
    var older: [UInt8] = []
    var newer: [UInt8] = []
    var newerSince: UInt64
    var delivered: UInt64 = 0
    /// What `delivered` becomes with the door's next packets.
    var announced: UInt64 = 0
    /// Set while the stream has no door or no map-server.
    var expiry: UInt64?
    var isForcedOut: Bool = false

    /// False when nobody reads the stream.
    mutating func append(_ bytes: UnsafeRawBufferPointer, now: UInt64) -> Bool {
      if newer.count >= KeptStreams.partLimit || now &- newerSince >= KeptStreams.partSpan {
        start &+= UInt64(older.count)
        (older, newer, newerSince) = (newer, [], now)
      }
      newer.append(contentsOf: bytes)
      return expiry == nil
    }

    mutating func noteDelivery() { delivered = announced }
  }

  /// Further streams are not kept. Their clients resume by a re-entry.
  static let limit: Int = 4_096
  private static let nameLimit: Int = 4
  private static let partLimit: Int = 256 << 10
  /// A ticket is a few seconds older than the loss of its door.
  private static let partSpan: UInt64 = LinkLimits.resumption + Nanoseconds.seconds(5)

  private var records: [PlayerStream: Record] = [:]

  mutating func keep(_ stream: PlayerStream, token: UInt64, now: Now) {
    guard records[stream] == nil, records.count < KeptStreams.limit else { return }
    records[stream] = Record(token: token, newerSince: now.monotonic)
  }

  mutating func remove(_ stream: PlayerStream) { records[stream] = nil }

  /// Returns whether the bytes should go to the door as well.
  mutating func record(_ bytes: UnsafeRawBufferPointer, of stream: PlayerStream, now: Now) -> Bool {
    records.isEmpty || records[stream]?.append(bytes, now: now.monotonic) ?? true
  }

  mutating func announce(_ offset: UInt64, on stream: PlayerStream) { records[stream]?.announced = offset }

  mutating func noteDelivery(on stream: PlayerStream) { if !records.isEmpty { records[stream]?.noteDelivery() } }

  mutating func noteForcedLogout(on stream: PlayerStream) { records[stream]?.isForcedOut = true }

  /// The stream has lost its door or its map-server. Returns until when it is kept, or nil if it is not.
  mutating func park(_ stream: PlayerStream, now: Now) -> UInt64? {
    guard records[stream] != nil else { return nil }
    let expiry = records[stream]?.expiry ?? now.monotonic &+ LinkLimits.resumption
    records[stream]?.expiry = expiry
    return expiry
  }

  func expired(now: Now) -> [PlayerStream] { parked { _, expiry in expiry <= now.monotonic } }

  func parked(of door: HostID) -> [PlayerStream] { parked { stream, _ in stream.door == door } }

  private func parked(where isIncluded: (PlayerStream, UInt64) -> Bool) -> [PlayerStream] {
    records.compactMap { stream, record in record.expiry.flatMap { isIncluded(stream, $0) ? stream : nil } }.sorted()
  }

  func presentName(of stream: PlayerStream) -> PlayerStream {
    records[stream] != nil ? stream : records.first { $0.value.formerNames.contains(stream) }?.key ?? stream
  }

  /// Nil when the stream is unknown, the token is wrong or the output from `offset` on is not complete.
  mutating func handOver(_ old: PlayerStream, to new: PlayerStream, token: UInt64, offset: UInt64) -> Handover? {
    guard var record = records[old], records[new] == nil, record.token == token, offset >= record.start,
      offset - record.start <= UInt64(record.older.count + record.newer.count)
    else { return nil }
    (record.expiry, record.formerNames) = (nil, (record.formerNames + [old]).suffix(KeptStreams.nameLimit))
    (records[old], records[new]) = (nil, record)
    let output = (record.older + record.newer).dropFirst(Int(offset - record.start))
    return Handover(output: Array(output), delivered: record.delivered, isForcedOut: record.isForcedOut)
  }
}
