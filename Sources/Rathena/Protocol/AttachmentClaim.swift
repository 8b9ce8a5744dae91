import Wire

/// What a mail held before the bridge asked for its attachment. It takes the answer's place in a `KeptAnswer`.
///
/// Layout: the 304a for the parts that were there, the mail's date 8, and the 384a to expect.
package struct AttachmentClaim: Equatable, Sendable {
  private static let (requestSize, dateSize, answerHeader): (Int, Int, Int) = (11, 8, 16)
  private static let (zenyPart, itemPart): (UInt8, UInt8) = (1, 2)

  package let request: [UInt8]
  private let date: [UInt8]
  package let answer: [UInt8]

  /// Nil unless the inbox lists the request's mail in the known layout.
  package init?(request: [UInt8], inbox: Frame, layout: MailLayout) {
    guard request.count == Self.requestSize,
      let mail = layout.mails(in: inbox).first(where: { $0.starts(with: request[6..<10]) }),
      mail.dropFirst(layout.receiver).starts(with: request[2..<6])
    else { return nil }
    let rest = mail.dropFirst(layout.zeny + 4)
    let padding = rest.count % layout.itemSize
    guard rest.count >= layout.itemSize, padding < 8 else { return nil }

    var (parts, content): (UInt8, [UInt8]) = (0, [])
    let (zeny, items) = (Array(mail.dropFirst(layout.zeny).prefix(4)), Array(rest.dropLast(padding)))
    for (part, bytes) in [(Self.zenyPart, zeny), (Self.itemPart, items)] {
      let isTaken = request[10] & part != 0 && bytes.contains { $0 != 0 }
      if isTaken { parts |= part }
      content += isTaken ? bytes : [UInt8](repeating: 0, count: bytes.count)
    }
    self.request = request.dropLast() + [parts]
    date = Array(mail.dropFirst(layout.timestamp).prefix(Self.dateSize))
    answer = written(12 + content.count) {
      $0.command(Command.attachment)
      $0.u16(UInt16(12 + content.count))
      $0.append(Array(request[2..<10]))
      $0.append(content)
    }
  }

  /// Nil for any other entry.
  package init?(_ kept: KeptAnswer) {
    let start = Self.requestSize + Self.dateSize
    guard kept.command == Command.takeAttachment, kept.frame.count >= start + Self.answerHeader else { return nil }
    request = Array(kept.frame[..<Self.requestSize])
    date = Array(kept.frame[Self.requestSize..<start])
    answer = Array(kept.frame[start...])
  }

  /// The mail of a 384a, and the parts that the frame has. Nil for another frame.
  package static func content(of answer: Frame) -> (mail: UInt32, parts: UInt8)? {
    guard answer.command == Command.attachment, let mail = try? answer.u32(at: 8), let zeny = try? answer.u32(at: 12)
    else { return nil }
    let hasItems: Bool = answer.bytes.dropFirst(answerHeader).contains { $0 != 0 }
    return (mail, (zeny > 0 ? zenyPart : 0) | (hasItems ? itemPart : 0))
  }

  package var bytes: [UInt8] { request + date + answer }
  package var isEmpty: Bool { request.last == 0 }

  /// A database can give a deleted mail's id to another mail.
  package func isGone(in later: AttachmentClaim) -> Bool { later.isEmpty && later.date == date }

  /// The char-server removes the zeny first, and can end before it removes the items.
  package func hasSameItems(as other: Frame) -> Bool {
    request[10] & Self.itemPart != 0
      && other.bytes.dropFirst(Self.answerHeader).elementsEqual(answer[Self.answerHeader...])
  }
}
