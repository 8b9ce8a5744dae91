import RathenaProtocol
import Wire

/// The fake char-server's mail. Source of the behaviour: `int_mail.cpp` of rAthena.
package struct MailTable: Sendable {
  static let inboxHeader: Int = 18
  private static let inboxSlots: Int = 30

  /// Oldest first.
  package private(set) var mails: [Mail] = []
  private var lastID: UInt32 = 0

  package init() {}

  /// 304d. A mail without a receiver comes back with the id 0.
  mutating func send(
    _ frame: Frame, among characters: [UInt32: GameCharacter], on link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    var mail: Mail = try Mail(in: frame, at: 8)
    let receiver: GameCharacter? = characters[mail.receiver] ?? characters.values.first { $0.name == mail.receiverName }
    if let receiver {
      lastID += 1
      (mail.id, mail.receiver, mail.receiverName) = (lastID, receiver.player.character, receiver.name)
      mails.append(mail)
    }
    effects.report("mail", ["id": .number(mail.id), "from": .number(mail.sender), "date": .number(mail.date)])
    effects.send(link, 4 + Mail.size) {
      $0.command(Command.mailSent)
      $0.u16(UInt16(4 + Mail.size))
      mail.write(into: &$0)
    }
  }

  /// 3048.
  func sendInbox(_ frame: Frame, on link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    let character: UInt32 = try frame.u32(at: 2)
    let inbox: ArraySlice<Mail> = mails.filter { $0.receiver == character }.prefix(MailTable.inboxSlots)
    let size: Int = MailTable.inboxHeader + MailTable.inboxSlots * Mail.size
    effects.send(link, size) {
      $0.command(Command.inbox)
      $0.u16(UInt16(size))
      $0.u32(character)
      $0.u16(0)
      $0.u16(UInt16(inbox.count))
      $0.zeros(MailTable.inboxHeader - $0.count)
      for mail in inbox { mail.write(into: &$0) }
      $0.zeros($0.room)
    }
  }

  /// 304a. The attachment is deleted before the answer leaves, and there is no answer if nothing is left to take.
  mutating func takeAttachment(_ frame: Frame, on link: ConnectionID, into effects: inout PartEffects)
    throws(WireError)
  {
    let (character, id, parts) = (try frame.u32(at: 2), try frame.u32(at: 6), try frame.u8(at: 10))
    guard let index = mails.firstIndex(where: { $0.id == id && $0.receiver == character }) else { return }
    var taken: Mail = mails[index]
    if parts & 1 == 0 { taken.zeny = 0 } else { mails[index].zeny = 0 }
    if parts & 2 == 0 { taken.items = 0 } else { mails[index].items = 0 }
    guard !taken.isEmpty else { return }
    effects.report("attachment taken", ["id": .number(id), "by": .number(character)])
    effects.send(link, 12 + Mail.contentSize) {
      $0.command(Command.attachment)
      $0.u16(UInt16(12 + Mail.contentSize))
      $0.u32(character)
      $0.u32(id)
      taken.writeContent(into: &$0)
    }
  }

  /// 304b. Only the map-server checks that the mail is empty.
  mutating func delete(_ frame: Frame, on link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    let (character, id) = (try frame.u32(at: 2), try frame.u32(at: 6))
    mails.removeAll { $0.id == id }
    effects.report("mail deleted", ["id": .number(id)])
    effects.send(link, 11) {
      $0.command(Command.mailDeleted)
      $0.u32(character)
      $0.u32(id)
      $0.u8(0)
    }
  }
}
