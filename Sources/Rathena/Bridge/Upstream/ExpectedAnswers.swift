import DequeModule
import RathenaProtocol
import Wire

/// Requests on the char-link whose answer does not say, or not surely, to whom it belongs: first in, first out.
///
/// The char-server works off its link frame by frame, so answers come in the order of the requests over all kinds. An
/// answer therefore proves that every request before its own will never be answered; those are given up. So one
/// request without an answer cannot shift all later ones by one, and each keepalive sweeps the queue.
struct ExpectedAnswers {
  struct Entry: Hashable {
    var kind: AnswerKind
    /// `nil`: the bridge itself.
    let stream: StreamID?
    let reign: Reign?
    /// What the answer repeats; zeros where it repeats nothing. A guild stands in place of the character.
    var player: PlayerKey = PlayerKey(account: 0, character: 0)
    /// The 2b05 that has asked.
    var crossing: [UInt8]?
    var request: AuthRequestFrame?
    /// Of a keepalive: the fork's own frame that it follows. Empty if that is too long to keep.
    var customRequest: [UInt8]?
    /// Of a 2b05 that the bridge made for a player at this door.
    let door: DoorID?
    /// The map-server said 2b17 before the answer came.
    var isWithdrawn = false

    /// What stood in a 2b05 before the bridge put another address there.
    var address: LinkAddress? {
      guard let crossing else { return nil }
      return crossing.dropFirst(ChangeServerFrame.addressOffset).withUnsafeBytes { bytes -> LinkAddress? in
        var reader = Reader(bytes)
        return try? reader.linkAddress()
      }
    }

    init(_ kind: AnswerKind, stream: StreamID? = nil, reign: Reign? = nil, door: DoorID? = nil) {
      self.kind = kind
      self.stream = stream
      self.reign = reign
      self.door = door
    }
  }

  /// A 256 KiB link buffer full of the smallest request (2 bytes) would be more; a burst of 65,535 players who enter at
  /// once is less.
  static let limit = 131_072

  private var waiting: Deque<Entry> = []
  /// All requests so far, on all links.
  private(set) var asked: UInt64 = 0
  /// Those up to here have been worked off, and with them all that was sent before.
  private(set) var settled: UInt64 = 0

  /// False when the queue is full.
  mutating func append(_ entry: Entry) -> Bool {
    guard waiting.count < ExpectedAnswers.limit else { return false }
    waiting.append(entry)
    asked += 1
    return true
  }

  /// The request that an answer belongs to, and how many before it were given up.
  mutating func take(_ kind: AnswerKind, account: UInt32? = nil, character: UInt32? = nil) -> (Entry, givenUp: Int)? {
    let found = waiting.firstIndex {
      $0.kind == kind && (account == nil || $0.player.account == account)
        && (character == nil || $0.player.character == character)
    }
    guard let found else { return nil }
    let entry = waiting[found]
    waiting.removeFirst(found + 1)
    settled = asked - UInt64(waiting.count)
    return (entry, found)
  }

  func count(of kind: AnswerKind) -> Int { waiting.count(where: { $0.kind == kind }) }

  var firstCustomRequest: Entry? { waiting.first { $0.customRequest != nil } }

  /// Whether an account is on its way in, by a request that still counts.
  func hasAuth(account: UInt32, stream: StreamID? = nil) -> Bool {
    waiting.contains {
      $0.kind == .auth && $0.player.account == account && (stream == nil || $0.stream == stream) && !$0.isWithdrawn
    }
  }

  func hasAnnouncement(account: UInt32) -> Bool { waiting.contains { $0.door != nil && $0.player.account == account } }

  /// The map-server of `stream` has given up letting this player in.
  mutating func withdrawAuth(_ player: PlayerKey, stream: StreamID?) {
    let found = waiting.lastIndex {
      $0.kind == .auth && $0.stream == stream && $0.player == player && !$0.isWithdrawn
    }
    if let found { waiting[found].isWithdrawn = true }
  }

  /// Settles nothing. Only for a link that is about to close.
  mutating func remove(_ kind: AnswerKind) -> Entry? {
    guard let found = waiting.firstIndex(where: { $0.kind == kind }) else { return nil }
    return waiting.remove(at: found)
  }

  mutating func takeAll() -> [Entry] {
    defer { waiting = [] }
    return Array(waiting)
  }
}
