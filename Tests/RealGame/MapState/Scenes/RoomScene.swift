import MeshLab

/// Players who share a chat room, a waiting room or a duel still do so afterwards, in the same order.
final class RoomScene: ParityScene {
  private static let place: Stage.Place = Stage.Place("prontera", 156, 72)
  private static let password: GamePacket.Field = .text("sesame", size: 8)

  private static let devotion: Int = 255
  /// Devotion lasts 90 s.
  private static let devoted: Set<Disturbance> = [.move, .kill, .stopDoor]

  static let name: String = "rooms"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static let content: SceneContent = SceneContent(
    script: """
      prontera,156,80,4\tscript\tParity Queue\t4_F_KAFRA1,{
        end;
      OnInit:
        waitingroom "Parity queue", 10, "Parity Queue::OnFull", 2;
        end;
      OnFull:
        .calls++;
        end;
      }
      """,
    verbs: [
      "roomqueue": """
      getwaitingroomusers "Parity Queue";
      for (.@i = 0; .@i < .@waitingroom_usercount; .@i++) .@names$ += rid2name(.@waitingroom_users[.@i]) + ", ";
      return .@names$ + getvariableofnpc(.calls, "Parity Queue") + " events";
      """,
      "roomduel": #"atcommand "@duel";"#,
      "roominvite": #"atcommand "@invite " + getarg(0) + " " + getarg(1);"#,
      "roomaccept": #"atcommand "@accept";"#,
      "roomdevoted": #"return getstatus(SC_DEVOTION, 1) == atoi(getarg(0)) ? "devoted" : "not devoted";"#,
      "roomstop": "pcstopfollow getcharid(3);",
      "roomfollow": "pcfollow getcharid(3), atoi(getarg(0));",
    ])

  private let stage: Stage
  /// The owner first.
  private var members: [GameClient] = []
  private var queue: [GameClient] = []
  private var outcast: GameClient!
  private var visitor: GameClient!
  private var room: Int = 0

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      row("talk", "a line in a chat room reaches its members only") { [self] in
        members[2].say("in the parlour \(stage.round)")
        let heard = try members.prefix(2).map { try $0.hear("in the parlour ") }
        try stage.ask(visitor, "place")
        return "\(heard), outside \(visitor.takeAll { $0.text(after: "in the parlour") })"
      },
      row("door", "the password, a kicked player, and the members with their owner", visit),
      row("queue", "the order in a waiting room, and its event") { [self] in try stage.ask(visitor, "roomqueue") },
      row("duel", "a duel") { [self] in
        queue[0].discardInbox()
        try stage.ask(queue[0], "roomduel")
        return try queue[0].hear("Members: ")
      },
      ParityRow("devotion", "Devotion between two players", after: RoomScene.devoted, .text(observeDevotion)),
      ParityRow("follow", "a player who follows another", after: [.move], waits: true, .text(lead)),
    ]
  }

  func setUp() throws {
    let crusader = Stage.Character(
      place: RoomScene.place,
      statements: { "INSERT INTO skill (char_id, id, lv, flag) VALUES (\($0), \(RoomScene.devotion), 5, 3);" })
    let players = try stage.newPlayers(Array(repeating: .init(place: RoomScene.place), count: 6) + [crusader])
    // Neither order is that of the accounts.
    (members, queue) = ([players[2], players[0], players[1]], [players[4], players[3]])
    (outcast, visitor) = (players[5], players[6])
    try visitor.createParty("Parlour guard")
    try visitor.inviteToParty(outcast)
    let opening = GamePacket(variable: 0x00d5, .u16(6), .u8(0), RoomScene.password, .line("Parlour"))
    room = try members[0].request(opening, answer: 0x00d7, at: visitor) { $0.text(after: "Parlour") != nil }.u32(at: 8)
    for player in members.dropFirst() + [outcast] { try player.request(entry(RoomScene.password), answer: 0x00db) }
    try members[0].request(GamePacket(0x00e2, .name(outcast.name)), answer: 0x00dd)
    try stage.ask(queue[0], "roomduel")
    try stage.ask(queue[0], "roominvite \(queue[1].name)")
    try stage.ask(queue[1], "roomaccept")
    for player in queue {
      let sign = try player.receive(0x00d7) { $0.text(after: "Parity queue") != nil }
      try player.request(GamePacket(0x00d9, .u32(sign.u32(at: 8)), .text("", size: 8)), answer: 0x00db)
    }
  }

  func prepare() throws {
    if stage.disturbance == .move { try stage.ask(outcast, "roomfollow \(visitor.account)") }
  }

  func startTimers() throws {
    guard RoomScene.devoted.contains(stage.disturbance) else { return }
    let cast = GamePacket(0x0438, .u16(5), .u16(RoomScene.devotion), .u32(outcast.account))
    try visitor.insist(on: cast, answer: 0x01cf) { $0.u32(at: 6) == outcast.account }
  }

  func interrupt() throws {
    // The mesh must show the link again, because a loading screen has cleared it.
    if stage.mesh != nil { outcast.forget(0x01cf) }
  }

  private func observeDevotion() throws -> String {
    try outcast.receive(0x01cf) { $0.u32(at: 6) == outcast.account }
    return try stage.ask(outcast, "roomdevoted \(visitor.account)")
  }

  private func lead() throws -> String {
    let y = RoomScene.place.y + 10
    visitor.walk(x: RoomScene.place.x, y: y)
    try outcast.wait(for: "the follower's walk") { abs(outcast.view.cell.y - y) <= 6 }
    try stage.ask(outcast, "roomstop")
    return "followed"
  }

  private func entry(_ password: GamePacket.Field) -> GamePacket { GamePacket(0x00d9, .u32(room), password) }

  private func visit() throws -> String {
    guard let sign = visitor.takeAll({ $0.id == 0x00d7 && $0.text(after: "Parlour") != nil ? $0 : nil }).last else {
      throw LabError("the room has no sign")
    }
    room = sign.u32(at: 8)
    let refusals = try [(visitor, .text("guess", size: 8)), (outcast, RoomScene.password)].map {
      (player: GameClient, password: GamePacket.Field) in try player.request(entry(password), answer: 0x00da).u8(at: 2)
    }
    let list = try visitor.request(entry(RoomScene.password), answer: 0x00db)
    let names = stride(from: 8, to: list.bytes.count, by: 28).map { "\(list.text(at: $0 + 4)) \(list.u32(at: $0))" }
    try visitor.request(GamePacket(0x00e3), answer: 0x00dd)
    return "\(sign.u16(at: 14)) of \(sign.u16(at: 12)), kind \(sign.u8(at: 16)), refusals \(refusals), \(names)"
  }

  private func row(_ name: String, _ title: String, _ read: @escaping ParityRow.Text) -> ParityRow {
    ParityRow(name, title, after: RoomScene.disturbances, .text(read))
  }
}
