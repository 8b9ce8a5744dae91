/// Players with Korean, Thai and Chinese names, in their clients' code pages, put these names into every kind of text.
struct NameScene {
  static let content: SceneContent = SceneContent(
    verbs: [
      "play_sign": #"setd "by_" + strcharinfo(0), 7; signature$ = strcharinfo(0);"#,
      "play_signed": #"return getd("by_" + strcharinfo(0)) + (signature$ == strcharinfo(0));"#,
      "play_grouped": "return (strcharinfo(1) == strcharinfo(0)) + (strcharinfo(2) == strcharinfo(0));",
    ],
    // In latin1, the database stores any bytes.
    files: [
      "conf/import/char_conf.txt": "\nchar_name_option: 0\n",
      "conf/import/inter_conf.txt": "\ndefault_codepage: latin1\n",
    ])

  private static let names: [[UInt8]] = [
    // CP949
    [0xc8, 0xab, 0xb1, 0xe6, 0xb5, 0xbf, 0x8c, 0x63],
    // TIS-620, as long as a name can be
    [
      0xca, 0xc1, 0xaa, 0xd2, 0xc2, 0xe3, 0xa8, 0xb4, 0xd5, 0xca, 0xc1, 0xaa, 0xd2, 0xc2, 0xe3, 0xa8, 0xb4, 0xd5, 0xca,
      0xc1, 0xaa, 0xd2, 0xc2,
    ],
    // GBK
    [0xcb, 0xef, 0xce, 0xf2, 0xbf, 0xd5],
    // Big5, in which each of these characters ends with a backslash
    [0xb3, 0x5c, 0xa5, 0x5c, 0xbb, 0x5c],
  ]

  let stage: PlayChecks

  func play() throws {
    let friend = try stage.newPlayer(in: .geffen)
    for name in NameScene.names { try play(as: name, with: friend) }
  }

  private func play(as name: [UInt8], with friend: GameClient) throws {
    let literal = "CONVERT(x'\(name.map { String($0, radix: 16) }.joined())' USING latin1)"
    func expectName(in column: String, of table: String) throws {
      try stage.expect("SELECT COUNT(*) FROM \(table) WHERE \(column) = \(literal)", is: 1)
    }
    let player = try stage.stage.newPlayer(
      .init(
        place: PlayChecks.Town.prontera.place, items: [PlayChecks.Item.emperium: 1],
        statements: { "UPDATE `char` SET name = \(literal) WHERE char_id = \($0)" }))
    let (field, line) = (GamePacket.Field.raw(name, size: 24), GamePacket.Field.raw(name + " : ".utf8 + name))
    try player.request(GamePacket(0x01e8, field, .u8(0), .u8(0)), answer: 0x00fa) { $0.u8(at: 2) == 0 }
    try player.request(GamePacket(0x0165, .u32(player.character), field), answer: 0x0167) { $0.u8(at: 2) == 0 }
    try stage.expect(player, "grouped", is: 2)
    let guild = try stage.number("SELECT guild_id FROM guild WHERE char_id = \(player.character)")
    player.send(GamePacket(0x016e, .u32(guild), .raw(name, size: 60), .raw(name, size: 120)))
    try expectName(in: "mes1", of: "guild")
    try player.request(GamePacket(variable: 0x0108, line), answer: 0x0109)
    try player.request(GamePacket(variable: 0x017e, line), answer: 0x017f)
    player.send(GamePacket(variable: 0x0096, .name(friend.name), .raw(name + " greets".utf8)))
    try friend.hear(" greets")
    friend.send(GamePacket(variable: 0x0096, field, .line("welcome, stranger")))
    try player.hear("welcome, stranger")

    try player.request(GamePacket(0x0a08, .name(friend.name)), answer: 0x0a12)
    try player.request(GamePacket(0x0b97, .name(friend.name), .u8(0)), answer: 0x0a51)
    let size = GamePacket.Field.u16(name.count + 1)
    let mail = GamePacket(
      variable: 0x0a6e, .name(friend.name), field, .u64(100), size, size, .u32(friend.character), .raw(name), .raw(name)
    )
    try player.request(mail, answer: 0x09ed) { $0.u8(at: 2) == 0 }
    player.send(GamePacket(0x0a03))
    try expectName(in: "title", of: "mail")

    try stage.npc(player, "sign")
    try stage.cross(player, to: .geffen)
    try stage.expect(player, "signed", is: 8)
    try stage.expect(player, "grouped", is: 2)
    try expectName(in: "value", of: "char_reg_str")
  }
}
