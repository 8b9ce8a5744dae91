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
    /// What stood in a 2b05 before the bridge put another address there.
    var address: LinkAddress?
    var request: AuthRequestFrame?
    /// Of a keepalive: the fork's own frame that it follows. Empty if that is too long to keep.
    var customRequest: [UInt8]?
    /// Of a 2b05 that the bridge made for a player at this door.
    let door: DoorID?
    /// The map-server said 2b17 before the answer came.
    var isWithdrawn = false

    init(_ kind: AnswerKind, stream: StreamID? = nil, reign: Reign? = nil, door: DoorID? = nil) {
      self.kind = kind
      self.stream = stream
      self.reign = reign
      self.door = door
    }
  }

  private struct Asker {
    let stream: StreamID
    /// Some questions get no answer when there is nothing to tell. This later request's answer ends them.
    let request: UInt64
  }

  /// A 256 KiB link buffer full of the smallest request (2 bytes) would be more; a burst of 65,535 players who enter at
  /// once is less.
  static let limit = 131_072

  /// Under which the char-server knows the mesh.
  private let address: LinkAddress
  private var entryQuestions: EntryQuestions<Asker> = EntryQuestions()
  private var waiting: Deque<Entry> = []
  /// All requests so far, on all links.
  private(set) var asked: UInt64 = 0
  /// Those up to here have been worked off, and with them all that was sent before.
  private(set) var settled: UInt64 = 0

  init(address: LinkAddress) { self.address = address }

  /// Whether an answer is under way that would replace the account's items, variables or status changes.
  func isLoading(_ account: UInt32) -> Bool {
    [Command.askRegistry, Command.askStorage, Command.askStatusChanges].contains {
      entryQuestions.isOpen($0, of: account)
    }
  }

  /// Returns the request's number, or nil without room.
  @discardableResult
  mutating func ping(as entry: Entry = Entry(.keepalive), _ step: inout Step) -> UInt64?
  {
    guard expect(entry, &step) else { return nil }
    step.sendUp(upTo: 2) { $0.command(Command.keepalive) }
    return asked
  }

  /// Sends a frame and notes the answer to expect.
  mutating func send(
    _ frame: Frame, stream: StreamID?, reign: Reign?, door: DoorID? = nil, on link: UpstreamLink, _ step: inout Step
  ) {
    var entry = Entry(.keepalive, stream: stream, reign: reign, door: door)
    switch frame.command {
    case Command.authRequest:
      guard let request = try? AuthRequestFrame(frame) else { return }
      (entry.kind, entry.player, entry.request) = (.auth, request.player, request)
    case Command.saveCharacter where (try? SaveFrame(frame))?.isFinal == true:
      guard let save = try? SaveFrame(frame) else { return }
      (entry.kind, entry.player) = (.finalSave, save.player)
    case Command.changeServer:
      guard let change = try? ChangeServerFrame(frame) else { return }
      (entry.kind, entry.player, entry.address) = (.changeServer, change.player, change.address)
    case Command.sendMail: entry.kind = .mail
    case Command.askGuildStorage:
      (entry.kind, entry.player) = (.guildStorage, PlayerKey(account: 0, character: (try? frame.u32(at: 6)) ?? 0))
    case _ where frame.rule == nil:
      // Its answers are unknown, but they precede that of a keepalive.
      entry.customRequest = frame.count <= CustomEntries.longestRequest ? [UInt8](frame.bytes) : []
      step.sendUp(upTo: frame.count) { $0.append(frame.bytes) }
      ping(as: entry, &step)
      return
    default:
      if frame.command == Command.characterOffline, let ids = try? frame.subject(), let account = ids.account,
        let character = ids.character
      {
        withdrawAuth(PlayerKey(account: account, character: character), stream: stream)
      }
      guard let kind = frame.rule?.reply else { return step.sendUp(upTo: frame.count) { $0.append(frame.bytes) } }
      entry.kind = kind
      if kind == .name { entry.player = PlayerKey(account: 0, character: (try? frame.u32(at: 2)) ?? 0) }
    }
    guard expect(entry, &step) else { return }
    let (wall, layout) = (step.now.wall, step.dialect.mail)
    step.sendUp(upTo: frame.count) {
      if entry.kind == .mail {
        ReturnedAttachment.write(frame, wall: wall, layout: layout, into: &$0)
      } else if entry.kind == .changeServer, !link.isNeighbour(entry.address) {
        // The char-server knows the mesh under one address.
        $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset)
      } else {
        $0.append(frame.bytes)
      }
    }
  }

  /// False when the queue is full.
  private mutating func expect(_ entry: Entry, _ step: inout Step) -> Bool {
    guard waiting.count < ExpectedAnswers.limit else {
      step.hitLimit(.expectedAnswers)
      return false
    }
    waiting.append(entry)
    asked += 1
    return true
  }

  /// The request that an answer is for. Requests before it will never be answered.
  mutating func request(answeredBy kind: AnswerKind, account: UInt32? = nil, character: UInt32? = nil, _ step: inout Step)
    -> Entry?
  {
    let found = waiting.firstIndex {
      $0.kind == kind && (account == nil || $0.player.account == account)
        && (character == nil || $0.player.character == character)
    }
    guard let found else { return nil }
    let entry = waiting[found]
    waiting.removeFirst(found + 1)
    settled = asked - UInt64(waiting.count)
    step.counters.unanswered &+= UInt64(found)
    return entry
  }

  func count(of kind: AnswerKind) -> Int { waiting.count(where: { $0.kind == kind }) }

  /// The frame that a fork's own answer belongs to if it comes now.
  var openCustomRequest: Entry? { waiting.first { $0.customRequest != nil } }

  /// Whether an account is on its way in, by a request that still counts.
  func isEntering(_ account: UInt32, at stream: StreamID? = nil) -> Bool {
    waiting.contains {
      $0.kind == .auth && $0.player.account == account && (stream == nil || $0.stream == stream) && !$0.isWithdrawn
    }
  }

  func isAnnouncing(_ account: UInt32) -> Bool { waiting.contains { $0.door != nil && $0.player.account == account } }

  /// The map-server of `stream` has given up letting this player in.
  private mutating func withdrawAuth(_ player: PlayerKey, stream: StreamID?) {
    let found = waiting.lastIndex {
      $0.kind == .auth && $0.stream == stream && $0.player == player && !$0.isWithdrawn
    }
    if let found { waiting[found].isWithdrawn = true }
  }

  /// Settles nothing. Only for a link that is about to close.
  mutating func removeRequest(_ kind: AnswerKind) -> Entry? {
    guard let found = waiting.firstIndex(where: { $0.kind == kind }) else { return nil }
    return waiting.remove(at: found)
  }

  mutating func takeAll() -> [Entry] {
    defer { waiting = [] }
    return Array(waiting)
  }

  // MARK: Questions about entering players

  mutating func noteQuestion(_ frame: Frame, of stream: StreamID, endedBy request: UInt64) {
    entryQuestions.note(frame, of: Asker(stream: stream, request: request))
  }

  func question(repeating answer: Frame) -> [UInt8]? { entryQuestions.request(repeating: answer) }

  mutating func endQuestion(answeredBy frame: Frame) { entryQuestions.end(by: frame) }

  mutating func endSettledQuestions() {
    entryQuestions.end { [settled] in $0.request > settled }
  }

  mutating func takeQuestions() -> [(frame: [UInt8], stream: StreamID)] {
    entryQuestions.takeAll().map { ($0.bytes, $0.asker.stream) }
  }

  mutating func forgetQuestions() { entryQuestions = EntryQuestions() }
}
