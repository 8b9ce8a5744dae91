import RathenaProtocol
import Wire

/// Names a mail or an attachment in `refused-saves.log`, so that a later success can withdraw the record.
enum RequestLabel {
  /// Nil for a frame whose success nothing can show.
  static func of(recorded frame: Frame, layout: MailLayout) -> String? {
    guard frame.command == Command.takeAttachment else {
      let mail: MailStamp? = MailStamp(frame, layout: layout) ?? MailStamp(answer: frame.bytes, layout: layout)
      return mail?.label ?? all(answeredBy: frame).last
    }
    return try? attachment(of: frame.u32(at: 2), mail: frame.u32(at: 6), parts: frame.u8(at: 10))
  }

  /// The requests that ask for no more than this 384a has. The last one asks for all of it. Empty for another frame.
  static func all(answeredBy answer: Frame) -> [String] {
    guard let (mail, parts) = AttachmentClaim.content(of: answer), let character = try? answer.u32(at: 4) else {
      return []
    }
    return (1...3).filter { $0 & ~parts == 0 }.map { attachment(of: character, mail: mail, parts: $0) }
  }

  private static func attachment(of character: UInt32, mail: UInt32, parts: UInt8) -> String {
    "\(["nothing", "zeny", "items", "zeny and items"][Int(parts & 3)]) of mail \(mail) for character \(character)"
  }
}
