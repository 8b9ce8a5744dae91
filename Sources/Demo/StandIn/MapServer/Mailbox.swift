import RathenaProtocol
import Wire

/// One player's mail at the fake map-server: the copy of the inbox, and the requests that the player can make.
struct Mailbox {
  /// `mail_delay`.
  private static let sendPause: UInt64 = Nanoseconds.seconds(1)
  /// The extension holds a player back for this long after a request whose answer can carry value.
  private static let answerWait: UInt64 = Nanoseconds.seconds(3)
  /// The parts' clock begins near 0, and a mail's date does not.
  private static let firstDate: UInt32 = 1_700_000_000

  private var inbox: [Mail] = []
  private var sentAt: UInt64
  private var awaitsUntil: UInt64 = 0

  /// Nobody writes a mail in the first second of a stay.
  init(enteredAt now: UInt64) { sentAt = now }

  func awaitsAnswer(at now: UInt64) -> Bool { now < awaitsUntil }

  /// Takes the attachment from the sender, and returns the 304d. Nil if the sender cannot send now.
  mutating func send(from sender: inout GameCharacter, to receiver: String, now: UInt64) -> [UInt8]? {
    guard now >= sentAt + Mailbox.sendPause, sender.items > 0, sender.zeny >= Mail.attachedZeny else { return nil }
    (sender.items, sender.zeny) = (sender.items - 1, sender.zeny - Mail.attachedZeny)
    (sentAt, awaitsUntil) = (now, now + Mailbox.answerWait)
    let mail: Mail = Mail(
      sender: sender.player.character, senderName: sender.name, receiverName: receiver,
      date: Mailbox.firstDate + UInt32(truncatingIfNeeded: now / Nanoseconds.seconds(1)), zeny: Mail.attachedZeny,
      items: 1)
    return written(8 + Mail.size) { [account = sender.player.account] in
      $0.command(Command.sendMail)
      $0.u16(UInt16(8 + Mail.size))
      $0.u32(account)
      mail.write(into: &$0)
    }
  }

  /// The next step in emptying the inbox: delete an empty mail, take an attachment, or look for new mail.
  mutating func nextRequest(of character: UInt32, now: UInt64) -> [UInt8] {
    guard let mail = inbox.first else {
      return written(8) {
        $0.command(Command.askInbox)
        $0.u32(character)
        $0.u16(0)
      }
    }
    if mail.isEmpty { inbox.removeFirst() } else { awaitsUntil = now + Mailbox.answerWait }
    return written(11) {
      $0.command(mail.isEmpty ? Command.deleteMail : Command.takeAttachment)
      $0.u32(character)
      $0.u32(mail.id)
      if !mail.isEmpty { $0.u8(3) }
    }
  }

  /// 3848.
  mutating func load(_ frame: Frame) throws(WireError) {
    inbox = []
    for slot in 0..<Int(try frame.u16(at: 10)) {
      inbox.append(try Mail(in: frame, at: MailTable.inboxHeader + slot * Mail.size))
    }
  }

  /// 384a or 384d. True if the player has gained something.
  ///
  /// - Parameter isKept: the extension gives a kept attachment even if the inbox lacks its mail.
  mutating func receive(_ answer: Frame, isKept: Bool, by owner: inout GameCharacter) throws(WireError) -> Bool {
    awaitsUntil = 0
    let gain: (zeny: UInt32, items: UInt16)
    if answer.command == Command.attachment {
      let id: UInt32 = try answer.u32(at: 8)
      let index: Int? = inbox.firstIndex { $0.id == id }
      guard isKept || index != nil else { return false }
      if let index { (inbox[index].zeny, inbox[index].items) = (0, 0) }
      gain = try Mail.content(in: answer, at: 12)
    } else {
      let mail: Mail = try Mail(in: answer, at: 4)
      guard mail.id == 0 else { return false }
      gain = (mail.zeny, mail.items)
    }
    (owner.zeny, owner.items) = (owner.zeny + gain.zeny, owner.items + gain.items)
    return true
  }
}
