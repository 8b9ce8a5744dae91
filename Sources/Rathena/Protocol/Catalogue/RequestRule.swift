package import Wire

/// Everything the mesh knows about one kind of frame that a map-server sends. `FrameCatalogue` lists them all,
/// and `FrameFields` has their fields.
package final class RequestRule: Sendable {
  /// What happens to the frame while the bridge or the char-server is away.
  package enum Outage: Hashable, Sendable {
    case drop
    case wait
    /// Waits, and replaces an earlier request for the same player: two answers would create two companions.
    case waitOnce
    /// Replicated until the char-server has it. The offsets tell apart several saves of one player: a byte for the kind
    /// of storage, and the id of a companion or guild.
    case save(part: Int? = nil, thing: Int? = nil)
  }

  package let command: UInt16
  package let name: String
  package let size: FrameSize
  package let subject: Subject
  package let outage: Outage
  /// The answer that is matched to this request by order, because it does not name its receiver.
  package let reply: AnswerKind?
  package let authority: Authority

  /// `from` has no default, so a row that does not say who may send the frame does not compile.
  package init(
    _ command: UInt16, _ name: String, _ size: FrameSize, _ subject: Subject = .nobody, _ outage: Outage = .drop,
    reply: AnswerKind? = nil, from authority: Authority
  ) {
    self.command = command
    self.name = name
    self.size = size
    self.subject = subject
    self.outage = outage
    self.reply = reply
    self.authority = authority
  }

  package var isSave: Bool { if case .save = outage { true } else { false } }
}

/// The valid lengths of a frame. rAthena copies some frames into fixed buffers and trusts record counts, so one frame
/// out of bounds could crash the char-server or every map-server.
package enum FrameSize: Hashable, Sendable {
  case fixed(Int)
  case variable(min: Int = Frame.variableHeader, max: Int = FrameTable.largest)
  /// A count of `countSize` bytes directly before `start`, then records of at least `size` bytes, depending on the build.
  case records(start: Int, countSize: Int, size: Int)
  /// Changes of script variables, which must parse.
  case variables

  /// The length in a `FrameTable`.
  var tableEntry: Int16 { if case .fixed(let length) = self { Int16(length) } else { -1 } }

  /// A fixed length is checked when the frame is cut, by the build's own table.
  package func admits(_ frame: Frame) -> Bool {
    switch self {
    case .fixed: return true
    case .variable(let least, let most): return (least...most).contains(frame.count)
    case .records(let start, let countSize, let size):
      guard let count = try? frame.number(at: start - countSize, size: countSize) else { return false }
      return count == 0 || (frame.count - start) / Int(count) >= size
    case .variables: return (try? VariableChange.forEach(in: frame.bytes) { _ in }) != nil
    }
  }
}

/// The player whom a frame is about: the offsets of the ids, and where that player must be, whatever the sender's class.
package struct Subject: Hashable, Sendable {
  package enum Place: Hashable, Sendable {
    /// On the sender's map-server.
    case here
    /// Not on another map-server. For frames that can follow the final save.
    case notElsewhere
    case anywhere
  }

  package let place: Place
  package let account: Int?
  package let character: Int?

  package static let nobody: Subject = anywhere()

  package static func here(account: Int? = nil, character: Int? = nil) -> Subject {
    Subject(place: .here, account: account, character: character)
  }

  package static func notElsewhere(account: Int? = nil, character: Int? = nil) -> Subject {
    Subject(place: .notElsewhere, account: account, character: character)
  }

  package static func anywhere(account: Int? = nil, character: Int? = nil) -> Subject {
    Subject(place: .anywhere, account: account, character: character)
  }

  package func ids(in frame: Frame) throws(WireError) -> PlayerIDs {
    var ids = PlayerIDs()
    if let account { ids.account = try frame.u32(at: account) }
    if let character { ids.character = try frame.u32(at: character) }
    return ids
  }
}

/// The ids of a player as far as a frame names them.
package struct PlayerIDs: Hashable, Sendable {
  package var account: UInt32?
  package var character: UInt32?

  package init(account: UInt32? = nil, character: UInt32? = nil) {
    self.account = account
    self.character = character
  }

  package init(_ player: PlayerKey) { self.init(account: player.account, character: player.character) }

  package func names(_ player: PlayerKey) -> Bool {
    (account ?? player.account) == player.account && (character ?? player.character) == player.character
  }
}

extension Frame {
  /// Nil for a frame of the char-server, and for one that the operator's build has added.
  package var rule: RequestRule? { FrameCatalogue.request(command) }

  package func subject() throws(WireError) -> PlayerIDs { try rule?.subject.ids(in: self) ?? PlayerIDs() }

  /// A little-endian field of 1, 2 or 4 bytes.
  package func number(at offset: Int, size: Int) throws(WireError) -> UInt32 {
    switch size {
    case 1: UInt32(try u8(at: offset))
    case 2: UInt32(try u16(at: offset))
    default: try u32(at: offset)
    }
  }

  /// A zero-terminated name in a field of 24 bytes.
  package func name(at offset: Int) throws(WireError) -> [UInt8] {
    Array(try bytes(at: offset, count: 24).prefix { $0 != 0 })
  }
}
