package import Wire

/// Layout: {kind 1, revision 8, entries}.
package enum BookMessage: Equatable {
  /// The sender's changes up to this revision of its copy.
  case changes([Book.Entry], revision: UInt64)
  case taken(revision: UInt64)

  /// Of the entries in one message.
  static let room: Int = 192 << 10

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    switch try (reader.u8(), reader.u64()) {
    case (0, let revision): self = .changes(try Book.read(&reader), revision: revision)
    case (1, let revision): self = .taken(revision: revision)
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package var bytes: [UInt8] {
    let (kind, revision, entries): (UInt8, UInt64, [Book.Entry]) =
      switch self {
      case .changes(let entries, let revision): (0, revision, entries)
      case .taken(let revision): (1, revision, [])
      }
    return written(entries.reduce(9) { $0 + $1.size }) { writer in
      writer.u8(kind)
      writer.u64(revision)
      Book.write(entries, into: &writer)
    }
  }
}

/// Brings the changes of one copy of the book to the linked hosts, which pass them on in the same way.
///
/// Each new link gets the whole book, so nothing has to be remembered of a host that restarts or loses its disk.
package struct BookSync {
  private struct Peer {
    var taken: UInt64 = 0
    var repeatAt: UInt64 = 0
  }

  private static let answerTime: UInt64 = Nanoseconds.seconds(2)

  private var peers: [HostID: Peer] = [:]

  package init() {}

  package mutating func linkDown(_ host: HostID) { peers[host] = nil }

  /// Of this copy, since the link came up.
  package func revision(takenBy host: HostID) -> UInt64 { peers[host]?.taken ?? 0 }

  /// Returns the answer.
  package mutating func receive(_ message: BookMessage, from host: HostID, into book: inout Book) -> BookMessage? {
    switch message {
    case .changes(let entries, let revision):
      for entry in entries { book.merge(entry) }
      return .taken(revision: revision)
    case .taken(let revision):
      if let peer = peers[host], revision > peer.taken { peers[host] = Peer(taken: min(revision, book.revision)) }
      return nil
    }
  }

  /// After each change and each message, and once a second. A host has one unanswered message at most.
  package mutating func due(_ book: Book, among linked: [HostID], at monotonic: UInt64) -> [(HostID, BookMessage)] {
    linked.compactMap { host in
      let peer: Peer = peers[host] ?? Peer()
      guard peer.taken < book.revision, monotonic >= peer.repeatAt else { return nil }
      peers[host] = Peer(taken: peer.taken, repeatAt: monotonic &+ BookSync.answerTime)
      let (entries, revision) = book.changes(after: peer.taken, room: BookMessage.room)
      return (host, .changes(entries, revision: revision))
    }
  }
}
