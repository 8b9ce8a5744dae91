// Player actions that take several packets, or that many scripts share.
extension GameClient {
  func whisper(_ words: String, to name: String) { send(GamePacket(variable: 0x0096, .name(name), .line(words))) }
  func tellParty(_ words: String) { send(GamePacket(variable: 0x0108, .line("\(name) : \(words)"))) }
  func tellGuild(_ words: String) { send(GamePacket(variable: 0x017e, .line("\(name) : \(words)"))) }
  func tellClan(_ words: String) { send(GamePacket(variable: 0x098d, .line("\(name) : \(words)"))) }

  func use(item: Int) throws { send(GamePacket(0x0439, .u16(try slot(of: item)), .u32(account))) }
  func use(skill: Int, level: Int = 1, on target: Int? = nil) {
    send(GamePacket(0x0438, .u16(level), .u16(skill), .u32(target ?? account)))
  }
  func raise(skill: Int) { send(GamePacket(0x0112, .u16(skill))) }

  func attack(_ unit: Int) { send(GamePacket(0x0437, .u32(unit), .u8(0))) }
  func click(_ npc: Int) { send(GamePacket(0x0090, .u32(npc), .u8(0))) }
  func reach(for item: GameView.GroundItem) { send(GamePacket(0x0362, .u32(item.id))) }
  func walk(x: Int, y: Int) { send(GamePacket(0x035f, .u8(x >> 2), .u8(x << 6 | y >> 4), .u8(y << 4))) }

  /// Waits until something is in view.
  @discardableResult
  func see<Thing>(_ what: String, _ find: (GameView) -> Thing?) throws -> Thing {
    while true {
      if let thing = find(view) { return thing }
      try wait(for: what) { find(view) != nil }
    }
  }

  func drop(_ amount: Int, of item: Int) throws {
    send(GamePacket(0x0363, .u16(try slot(of: item)), .u16(amount)))
    try receive(0x0add) { $0.u32(at: 6) == item }
  }

  func pickUp(_ item: Int) throws {
    reach(for: try see("item \(item) on the ground") { $0.groundItem(item) })
    try receive(0x0b41) { $0.u32(at: 6) == item }
  }

  /// Goes through an NPC's dialogue until it closes or warps the player, and returns its lines.
  @discardableResult
  func talk(to npc: Int, choosing choice: Int = 1) throws -> [String] {
    discardInbox()
    click(npc)
    var lines: [String] = []
    while true {
      let packet = try receive(anyOf: [0x00b4, 0x00b5, 0x00b6, 0x00b7, 0x0091])
      switch packet.id {
      case 0x00b4: lines.append(packet.text(at: 8))
      case 0x00b5: send(GamePacket(0x00b9, .u32(npc)))
      case 0x00b7: send(GamePacket(0x00b8, .u32(npc), .u8(choice)))
      default:
        send(GamePacket(0x0146, .u32(npc)))
        return lines
      }
    }
  }

  /// Gives items to `partner` for zeny.
  func trade(_ amount: Int, of item: Int, to partner: GameClient, for zeny: Int) throws {
    send(GamePacket(0x00e4, .u32(partner.account)))
    try partner.receive(0x01f4)
    partner.send(GamePacket(0x00e6, .u8(3)))
    try receive(0x01f5)
    send(GamePacket(0x00e8, .u16(try slot(of: item)), .u32(amount)))
    partner.send(GamePacket(0x00e8, .u16(0), .u32(zeny)))
    for client in [self, partner] { client.send(GamePacket(0x00eb)) }
    for client in [self, self, partner, partner] { try client.receive(0x00ec) }
    for client in [self, partner] { client.send(GamePacket(0x00ef)) }
    for client in [self, partner] { try client.receive(0x00f0) { $0.u8(at: 2) == 0 } }
  }

  func sendMail(_ title: String, to receiver: String, zeny: Int, item: Int, amount: Int) throws {
    send(try writeMail(title, to: receiver, zeny: zeny, item: item, amount: amount))
    try receive(0x09ed) { $0.u8(at: 2) == 0 }
    send(GamePacket(0x0a03))
  }

  /// Returns the packet that sends the mail.
  func writeMail(_ title: String, to receiver: String, zeny: Int, item: Int, amount: Int) throws -> GamePacket {
    send(GamePacket(0x0a08, .name(receiver)))
    try receive(0x0a12)
    send(GamePacket(0x0b97, .name(receiver), .u8(0)))
    let receiverID = try receive(0x0a51).u32(at: 2)
    send(GamePacket(0x0a04, .u16(try slot(of: item)), .u16(amount)))
    let body = "Regards"
    return GamePacket(
      variable: 0x0a6e, .name(receiver), .name(name), .u64(zeny), .u16(title.utf8.count + 1),
      .u16(body.utf8.count + 1), .u32(receiverID), .line(title), .line(body))
  }

  /// Opens the mailbox, reads a mail and takes its attachments.
  func collectMail(_ id: Int, hasZeny: Bool = true, hasItems: Bool = true) throws {
    try openMailbox(containing: id)
    send(GamePacket(0x09ea, .u8(0), .u64(id)))
    if hasZeny {
      send(GamePacket(0x09f1, .u64(id), .u8(0)))
      try receive(0x09f2)
    }
    guard hasItems else { return }
    send(GamePacket(0x09f3, .u64(id), .u8(0)))
    try receive(0x09f4)
  }

  func deleteMail(_ id: Int) throws {
    try openMailbox(containing: id)
    send(GamePacket(0x09f5, .u8(0), .u64(id)))
  }

  func openMailbox(containing id: Int) throws {
    discardInbox()
    send(GamePacket(0x0ac1, .u64(0), .u64(0), .u64(0)))
    try receive(0x0ac2) { $0.bytes.contains(GamePacket(0, .u64(id)).bytes.dropFirst(2)) }
  }

  func createParty(_ name: String) throws {
    send(GamePacket(0x01e8, .name(name), .u8(0), .u8(0)))
    try receive(0x00fa) { $0.u8(at: 2) == 0 }
  }

  func inviteToParty(_ guest: GameClient) throws {
    send(GamePacket(0x02c4, .name(guest.name)))
    guest.send(GamePacket(0x02c7, .u32(try guest.receive(0x02c6).u32(at: 2)), .u8(1)))
    try receive(0x02c5)
  }

  /// Consumes an Emperium.
  func createGuild(_ name: String) throws {
    send(GamePacket(0x0165, .u32(character), .name(name)))
    try receive(0x0167) { $0.u8(at: 2) == 0 }
  }

  func inviteToGuild(_ guest: GameClient) throws {
    send(GamePacket(0x0168, .u32(guest.account), .u32(account), .u32(character)))
    guest.send(GamePacket(0x016b, .u32(try guest.receive(0x016a).u32(at: 2)), .u32(1)))
    try receive(0x0169) { $0.u8(at: 2) == 2 }
  }

  /// Position 0 makes the member the guild master.
  func assign(_ member: GameClient, toGuildPosition position: Int) {
    send(GamePacket(variable: 0x0155, .u32(member.account), .u32(member.character), .u32(position)))
  }

  func disbandGuild(_ name: String) { send(GamePacket(0x015d, .text(name, size: 40))) }

  /// Moves items into the open storage or guild storage.
  func store(_ amount: Int, of item: Int) throws {
    send(GamePacket(0x0364, .u16(try slot(of: item)), .u32(amount)))
    try receive(0x0b44)
  }

  func withdraw(_ amount: Int, of item: Int) throws {
    send(GamePacket(0x0365, .u16(try slot(of: item, in: .storage)), .u32(amount)))
    try receive(0x00f6)
  }

  func closeStorage() throws {
    send(GamePacket(0x0193))
    try receive(0x00f8)
  }

  /// Needs a cart and the Vending skill.
  func openShop(_ title: String, selling amount: Int, of item: Int, at price: Int) throws {
    send(GamePacket(0x0126, .u16(try slot(of: item)), .u32(amount)))
    let slot = try slot(of: item, in: .cart)
    use(skill: 41)
    try receive(0x012d)
    send(GamePacket(variable: 0x01b2, .text(title, size: 80), .u8(1), .u16(slot), .u16(amount), .u32(price)))
    try receive(0x0a28) { $0.u8(at: 2) == 0 }
  }

  /// Buys the first item that the shop lists, and returns the offer as it was before.
  @discardableResult
  func buy(_ amount: Int, fromShopOf seller: GameClient) throws -> (amount: Int, price: Int) {
    send(GamePacket(0x0130, .u32(seller.account)))
    let list = try receive(0x0b3d)
    send(
      GamePacket(variable: 0x0801, .u32(seller.account), .u32(list.u32(at: 8)), .u16(amount), .u16(list.u16(at: 18))))
    return (list.u16(at: 16), list.u32(at: 12))
  }

  /// Completes the window that a script or skill has opened. The player must own one such item.
  func openBuyingStore(_ title: String, buying amount: Int, of item: Int, at price: Int) throws {
    try receive(0x0810)
    send(
      GamePacket(
        variable: 0x0811, .u32(amount * price), .u8(1), .text(title, size: 80), .u32(item), .u16(amount), .u32(price)))
    try receive(0x0813)
  }

  /// Sells the first item that the buying store lists, and returns the offer as it was before.
  func sell(_ amount: Int, toStoreOf buyer: GameClient) throws -> (amount: Int, price: Int, budget: Int) {
    send(GamePacket(0x0817, .u32(buyer.account)))
    let list = try receive(0x0818)
    let item = list.u32(at: 23)
    send(
      GamePacket(
        variable: 0x0819, .u32(buyer.account), .u32(list.u32(at: 8)), .u16(try slot(of: item)), .u32(item), .u16(amount)
      ))
    return (list.u16(at: 20), list.u32(at: 16), list.u32(at: 12))
  }

  func befriend(_ other: GameClient) throws {
    send(GamePacket(0x0202, .name(other.name)))
    try other.receive(0x0207)
    other.send(GamePacket(0x0208, .u32(account), .u32(character), .u32(1)))
    try receive(0x0209)
  }
}
