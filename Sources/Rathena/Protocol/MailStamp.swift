package import Wire

/// Identifies a mail both in a 304d and in the database, by numbers that never change there.
package struct MailStamp: Hashable, Sendable {
  static let header: Int = 8

  private let sender: UInt32
  /// Only for a script's mail. A player's 304d names the receiver by name.
  private let receiver: UInt32
  var time: UInt32

  /// Scripts on two shards can write to one receiver in the same second.
  package var isUnique: Bool { sender != 0 }
  /// For the operator. Nil unless the stamp is unique.
  package var label: String? { isUnique ? "mail from character \(sender) at \(time)" : nil }

  package init(sender: UInt32, receiver: UInt32, time: UInt32) {
    (self.sender, self.receiver, self.time) = (sender, sender == 0 ? receiver : 0, time)
  }

  /// Nil for any other frame than a 304d.
  package init?(_ mail: Frame, layout: MailLayout) {
    guard mail.command == Command.sendMail else { return nil }
    self.init(mail, at: MailStamp.header, layout)
  }

  /// Nil for any other bytes than a 384d, which confirms or refunds a mail.
  package init?(answer: UnsafeRawBufferPointer, layout: MailLayout) {
    guard Command.of(answer) == Command.mirrored(Command.sendMail), let frame = try? Frame(answer, table: .toMapServer)
    else { return nil }
    self.init(frame, at: Frame.variableHeader, layout)
  }

  private init?(_ frame: Frame, at start: Int, _ layout: MailLayout) {
    guard let sender = try? frame.u32(at: start + layout.senderName - 4),
      let receiver = try? frame.u32(at: start + layout.receiver),
      let time = try? frame.u32(at: start + layout.timestamp)
    else { return nil }
    self.init(sender: sender, receiver: receiver, time: time)
  }

  package init(from reader: inout Reader) throws(WireError) {
    let (sender, receiver, time) = try (reader.u32(), reader.u32(), reader.u32())
    self.init(sender: sender, receiver: receiver, time: time)
  }

  package func write(into writer: inout Writer) { for field in [sender, receiver, time] { writer.u32(field) } }
}
