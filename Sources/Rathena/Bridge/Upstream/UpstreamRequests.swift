import RathenaProtocol
import Wire

/// The requests that the char-server has not answered yet, and who waits for each answer.
struct UpstreamRequests {
  private struct Asker {
    let stream: StreamID
    /// Some questions get no answer when there is nothing to tell. This later request's answer ends them.
    let request: UInt64
  }

  var unrepeatable: UnrepeatableRequests = UnrepeatableRequests()

  private let settings: MultiplexerSettings
  private var expected: ExpectedAnswers = ExpectedAnswers()
  private var entryQuestions: EntryQuestions<Asker> = EntryQuestions()

  init(settings: MultiplexerSettings) { self.settings = settings }

  /// The number of the latest request.
  var asked: UInt64 { expected.asked }
  /// No request up to this number is still open.
  var settled: UInt64 { expected.settled }
  /// The frame that a fork's own answer belongs to if it comes now.
  var openCustomRequest: ExpectedAnswers.Entry? { expected.firstCustomRequest }

  func count(of kind: AnswerKind) -> Int { expected.count(of: kind) }

  func isEntering(_ account: UInt32, at stream: StreamID? = nil) -> Bool {
    expected.hasAuth(account: account, stream: stream)
  }

  func isAnnouncing(_ account: UInt32) -> Bool { expected.hasAnnouncement(account: account) }

  /// Whether an answer is under way that would replace the account's items, variables or status changes.
  func isLoading(_ account: UInt32) -> Bool {
    [Command.askRegistry, Command.askStorage, Command.askStatusChanges].contains {
      entryQuestions.isOpen($0, of: account)
    }
  }

  /// Returns the request's number, or nil without room.
  @discardableResult
  mutating func ping(as entry: ExpectedAnswers.Entry = ExpectedAnswers.Entry(.keepalive), _ step: inout Step) -> UInt64?
  {
    guard expect(entry, &step) else { return nil }
    step.sendUp(upTo: 2) { $0.command(Command.keepalive) }
    return asked
  }

  /// Sends a frame and notes the answer to expect.
  mutating func send(
    _ frame: Frame, stream: StreamID?, reign: Reign?, door: DoorID? = nil, on link: UpstreamLink, _ step: inout Step
  ) {
    if let reign, PaidRequests.isUnrepeatable(frame.command, settings) {
      unrepeatable.note(frame, stream: stream, reign: reign, proof: asked + 1)
    }
    var entry = ExpectedAnswers.Entry(.keepalive, stream: stream, reign: reign, door: door)
    switch frame.command {
    case Command.authRequest:
      guard let request = try? AuthRequestFrame(frame) else { return }
      (entry.kind, entry.player, entry.request) = (.auth, request.player, request)
    case Command.saveCharacter where (try? SaveFrame(frame))?.isFinal == true:
      guard let save = try? SaveFrame(frame) else { return }
      (entry.kind, entry.player) = (.finalSave, save.player)
    case Command.changeServer:
      guard let change = try? ChangeServerFrame(frame) else { return }
      (entry.kind, entry.player, entry.crossing) = (.changeServer, change.player, [UInt8](frame.bytes))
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
        expected.withdrawAuth(PlayerKey(account: account, character: character), stream: stream)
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
        $0.frame(frame, address: settings.address, at: ChangeServerFrame.addressOffset)
      } else {
        $0.append(frame.bytes)
      }
    }
  }

  private mutating func expect(_ entry: ExpectedAnswers.Entry, _ step: inout Step) -> Bool {
    let isNoted = expected.append(entry)
    if !isNoted { step.hitLimit(.expectedAnswers) }
    return isNoted
  }

  /// The request that an answer is for. Requests before it will never be answered.
  mutating func request(
    answeredBy kind: AnswerKind, account: UInt32? = nil, character: UInt32? = nil, _ step: inout Step
  ) -> ExpectedAnswers.Entry? {
    guard let (entry, givenUp) = expected.take(kind, account: account, character: character) else { return nil }
    step.counters.unanswered &+= UInt64(givenUp)
    return entry
  }

  /// The oldest request of this kind. Those before it stay open.
  mutating func removeRequest(_ kind: AnswerKind) -> ExpectedAnswers.Entry? { expected.remove(kind) }

  mutating func takeAll() -> [ExpectedAnswers.Entry] { expected.takeAll() }

  // MARK: Questions about entering players

  mutating func noteQuestion(_ frame: Frame, of stream: StreamID, endedBy request: UInt64) {
    entryQuestions.note(frame, of: Asker(stream: stream, request: request))
  }

  func question(repeating answer: Frame) -> [UInt8]? { entryQuestions.request(repeating: answer) }

  mutating func endQuestion(answeredBy frame: Frame) { entryQuestions.end(by: frame) }

  mutating func endSettledQuestions() {
    entryQuestions.end { [settled = expected.settled] in $0.request > settled }
  }

  mutating func takeQuestions() -> [(frame: [UInt8], stream: StreamID)] {
    entryQuestions.takeAll().map { ($0.bytes, $0.asker.stream) }
  }

  mutating func forgetQuestions() { entryQuestions = EntryQuestions() }
}
