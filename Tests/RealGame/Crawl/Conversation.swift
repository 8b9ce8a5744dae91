import MeshLab
import Wire

/// A visit to one NPC by a player who has just entered the game.
struct Conversation {
  enum Outcome {
    /// It spoke, opened a window or warped the player.
    case answered
    case silent
    /// No player sees it, and touching it does nothing.
    case hidden
  }

  static let warpedAway: String = "was warped away while it waited"
  /// Many menus lead back to themselves.
  private static let answerLimit: Int = 40
  /// Seconds of progress bars for which a visit waits. A longer one is cancelled.
  private static let progressLimit: Int = 6
  private static let stoppedProgressLimit: Int = 30
  /// Seconds of silence after which a script counts as ended. A script gets another shard's answer within one.
  private static let lull: Double = 1.5
  private static let numbers: [Int] = [0, 1, 1, 2, 3, 5, 10, 100, 5_000]
  private static let words: [String] = ["yes", "1", "prontera", "Poring", "it's; \"text\""]
  /// Windows that end a visit: the cash shop, markets, barter shops, selling and storage.
  private static let windows: Set<Int> = [0x0287, 0x09d5, 0x0b7a, 0x0b0e, 0x0b78, 0x0b56, 0x0b79, 0x00c7, 0x00f2]
  /// The bits for a hidden and for a cloaked unit.
  private static let concealment: Int = 0x6

  private(set) var lines: [String] = []
  private(set) var outcome: Outcome = .hidden
  /// How often the player was asked something before any warp, which ends a dialogue.
  private(set) var questions: Int = 0
  /// At the question with this number, the visitor waits. The action returns whether the player must re-enter.
  var stop: (question: Int, action: () throws -> Bool)?

  private let client: GameClient
  private let loop: GameLoop
  /// Also waits for a script that goes on after its window has closed.
  private let isPatient: Bool
  private var chance: Chance
  private var npc: Int?
  private var window: DialogueWindow = DialogueWindow()
  private var hasWarped: Bool = false
  private var answers: Int = 0
  private var progress: Int = 0
  /// A running script has neither closed its window nor warped the player.
  private var isOpen: Bool = false
  private var isOver: Bool = false
  /// Chat lines before the click are the server's greeting.
  private var hearsChat: Bool = false

  init(_ client: GameClient, loop: GameLoop, chance: Chance, isPatient: Bool) {
    (self.client, self.loop, self.chance, self.isPatient) = (client, loop, chance, isPatient)
  }

  mutating func visit(_ target: CrawlTarget, byWarp: Bool) throws {
    guard let cell = target.approach else { preconditionFailure("nobody visits an NPC that is out of reach") }
    if byWarp {
      client.discardInbox()
      try client.awaitMap { client.say("@visit \(target.map) \(cell.x) \(cell.y)") }
    }
    // That warp is not the NPC's, nor is the one with which rAthena ends each login.
    _ = client.takeAll {
      [0x0091, 0x0ac7].contains($0.id) && $0.u16(at: 18) == cell.x && $0.u16(at: 20) == cell.y ? $0 : nil
    }
    try follow()
    // Packets hold 23 bytes of a name.
    let namesakes = client.view.units.values.filter {
      !$0.isMonster && ($0.name == target.name || $0.name.utf8.count >= 23 && target.name.hasPrefix($0.name))
    }
    func rank(_ unit: GameView.Unit) -> (Int, Int) {
      (abs(unit.x - target.cell.x) + abs(unit.y - target.cell.y), unit.id)
    }
    guard !isOver, client.map == target.map, let unit = namesakes.min(by: { rank($0) < rank($1) }) else { return }
    lines.append("sees sprite \(unit.kind), concealment \(unit.options & Conversation.concealment)")
    // A cloaked NPC still takes clicks.
    guard unit.options & 0x2 == 0 else { return }
    if outcome == .hidden { outcome = .silent }
    // The way here takes other answers on the two servers.
    (npc, isOpen, hearsChat, answers) = (unit.id, true, true, 0)
    client.click(unit.id)
    try follow()
  }

  /// Answers until the server has nothing more to say.
  private mutating func follow() throws {
    while !isOver {
      if try react() { continue }
      if try isOpen && awaitReaction() { continue }
      // The mesh may answer one request before it starts a crossing.
      // `react` reports a disconnection, in the same words at every step.
      do { for _ in 0..<2 { try client.awaitMapServer() } } catch _ where !client.isConnected {}
      if try react() { continue }
      guard try isPatient && !isOpen && awaitReaction() else { break }
    }
    isOpen = false
  }

  private mutating func awaitReaction() throws -> Bool {
    let end = LabClock.now + Conversation.lull
    while LabClock.now < end {
      try loop.run(for: 0)
      if try react() { return true }
    }
    return false
  }

  /// Returns whether anything that has arrived belongs to the visit.
  private mutating func react() throws -> Bool {
    var hasReacted = false
    for packet in client.takeAll({ $0 }) where !isOver {
      if try react(to: try show(packet)) { hasReacted = true }
    }
    guard isOver || client.isConnected else { throw LabError("disconnected") }
    return hasReacted
  }

  /// Returns the packet to answer, which after a re-entry is the new map-server's.
  private mutating func show(_ packet: GamePacket) throws -> GamePacket {
    window.apply(packet)
    guard window.prompt != nil else { return packet }
    defer { window.noteAnswer() }
    guard !hasWarped else { return packet }
    questions += 1
    guard let stop, stop.question == questions else { return packet }
    let loads = client.loads
    guard try stop.action() else {
      guard client.loads == loads else { throw LabError(Conversation.warpedAway) }
      client.discardInbox()
      return packet
    }
    var again = DialogueWindow()
    do {
      try loop.wait(for: "the re-entry", upTo: Mesh.loadingLimit) { client.loads > loads || !client.isConnected }
      try loop.wait(for: "the page", upTo: 10) {
        for packet in client.takeAll({ $0 }) where again.prompt?.id != window.prompt?.id { again.apply(packet) }
        return again.prompt?.id == packet.id
      }
    } catch {
      throw LabError(client.isConnected ? "\(again.summary) came back for \(window.summary)" : "disconnected")
    }
    // A script that has ended may have left its picture, and a shop has no text.
    guard DialogueWindow.shops.contains(packet.id) || again.lines == window.lines else {
      throw LabError("\(again.summary) came back for \(window.summary)")
    }
    // The bar has less time left.
    return packet.id == 0x02f0 ? packet : again.prompt ?? packet
  }

  private mutating func react(to packet: GamePacket) throws -> Bool {
    // A script may hand the dialogue to another NPC.
    let speaker = packet.u32(at: 2)
    switch packet.id {
    case 0x00b4: note(packet.text(at: 8))
    case 0x00b5:
      note("next")
      answer(GamePacket(0x00b9, .u32(speaker)))
    case 0x00b6:
      // Not noted, because a crossing may swallow the last one.
      answer(GamePacket(0x0146, .u32(speaker)))
      isOpen = false
    case 0x00b7:
      let entries = packet.text(at: 8).utf8.split(separator: UInt8(ascii: ":")).count
      let choice = entries == 0 ? 255 : 1 + chance.below(min(entries, 254))
      note("menu \(packet.text(at: 8)): \(choice)")
      answer(GamePacket(0x00b8, .u32(packet.u32(at: 4)), .u8(choice)))
    case 0x0142:
      let number = Conversation.numbers[chance.below(Conversation.numbers.count)]
      note("input \(number)")
      answer(GamePacket(0x0143, .u32(speaker), .u32(number)))
    case 0x01d4:
      let word = Conversation.words[chance.below(Conversation.words.count)]
      note("input \(word)")
      answer(GamePacket(variable: 0x01d5, .u32(speaker), .line(word)))
    case 0x02f0:
      note("progress bar of \(packet.u32(at: 6)) s")
      progress += packet.u32(at: 6)
      // A stop lasts longer on one server than on the other, so only a bar that has run out ends alike.
      let isAtStop = questions == stop?.question && packet.u32(at: 6) <= Conversation.stoppedProgressLimit
      if progress <= Conversation.progressLimit || isAtStop { try loop.run(for: Double(packet.u32(at: 6)) + 0.1) }
      answer(GamePacket(0x02f1))
    case 0x01b3: note("picture \(packet.text(at: 2))")
    case 0x0144: note("mark at \(packet.u32(at: 10)),\(packet.u32(at: 14))")
    case 0x008d where packet.u32(at: 4) == npc: note("says \(packet.text(at: 8))")
    case 0x008e where hearsChat: note("message \(packet.text(at: 4))")
    case 0x02c1 where hearsChat && packet.u32(at: 4) == client.account: note("message \(packet.text(at: 12))")
    case 0x00c4:
      note("shop")
      answer(GamePacket(0x00c5, .u32(speaker), .u8(0)))
    case 0x00c6, 0x0b77: buy(from: packet)
    case 0x00ca:
      note("purchase \(packet.u8(at: 2))")
      isOver = true
    case 0x0091, 0x0ac7: try arrive()
    case _ where Conversation.windows.contains(packet.id):
      note("window \(packet.bytes.map { String($0, radix: 16) }.joined(separator: " "))")
      isOver = true
    default: return false
    }
    return true
  }

  private mutating func note(_ line: String) {
    lines.append(line)
    outcome = .answered
    // An NPC may talk to itself for ever.
    if lines.count >= 25 * Conversation.answerLimit { isOver = true }
  }

  private mutating func answer(_ packet: GamePacket) {
    answers += 1
    isOver = answers > Conversation.answerLimit
    isOpen = true
    if !isOver { client.send(packet) }
  }

  private mutating func buy(from list: GamePacket) {
    let (size, item, price) = list.id == 0x0b77 ? (19, 0, 4) : (13, 9, 0)
    let wares = stride(from: 4, to: list.bytes.count, by: size).map {
      (list.u32(at: $0 + item), list.u32(at: $0 + price))
    }
    note("wares " + wares.map { "\($0) for \($1)" }.joined(separator: ", "))
    guard !wares.isEmpty else { return isOver = true }
    answer(GamePacket(variable: 0x00c8, .u16(1), .u32(wares[chance.below(wares.count)].0)))
  }

  /// The place is compared at the end, because a crossing shows the client other steps than a warp.
  private mutating func arrive() throws {
    (outcome, isOpen, hearsChat, hasWarped) = (.answered, false, false, true)
    answers += 1
    // Two portals may lead into each other.
    isOver = answers > Conversation.answerLimit
    try client.awaitMapServer()
  }
}

extension GameClient {
  /// Returns once a map-server has handled everything that this client has sent, or a door has answered a tick for it.
  /// What was sent before is then in the inbox.
  func catchUp() throws { try repeatUntilAnswered(GamePacket(0x0360, .u32(0))) { $0.id == 0x007f } }

  /// Unlike `catchUp`, this outlasts a crossing: only a map-server knows the player's name.
  fileprivate func awaitMapServer() throws {
    try repeatUntilAnswered(GamePacket(0x0368, .u32(account))) { $0.id == 0x0a30 && $0.u32(at: 2) == account }
  }

  private func repeatUntilAnswered(_ request: GamePacket, by isAnswer: (GamePacket) -> Bool) throws {
    _ = takeAll { isAnswer($0) ? $0 : nil }
    var (askedAt, askedAfter) = (-Double.infinity, loads)
    try wait(for: "the answer to packet \(String(request.id, radix: 16))") {
      if !takeAll({ isAnswer($0) ? $0 : nil }).isEmpty { return true }
      // A request during a crossing is dropped.
      if LabClock.now > askedAt + 2 || loads != askedAfter {
        send(request)
        (askedAt, askedAfter) = (LabClock.now, loads)
      }
      return false
    }
  }
}
