package import RathenaProtocol
import Wire

/// A `mail_message` of PACKETVER 20211103, with the fields that carry value or identify the mail.
package struct Mail: Hashable, Sendable {
  static let size: Int = 1_024
  /// What a player of the fake map-server attaches to each mail, besides one item.
  package static let attachedZeny: UInt32 = 5

  private static let (receiverOffset, dateOffset, contentOffset): (Int, Int, Int) = (32, 624, 632)
  /// The zeny and five items.
  static let contentSize: Int = 4 + 5 * StorageKind.itemSize

  /// 0 until the char-server has stored the mail.
  var id: UInt32 = 0
  var sender: UInt32
  var senderName: String
  /// A player names the receiver, and the char-server looks the number up.
  var receiver: UInt32 = 0
  var receiverName: String
  var date: UInt32
  package var zeny: UInt32
  package var items: UInt16

  var isEmpty: Bool { zeny == 0 && items == 0 }
  package var stamp: MailStamp { MailStamp(sender: sender, receiver: receiver, time: date) }

  /// The zeny and the counted items, as a mail and a 384a have them.
  static func content(in frame: Frame, at offset: Int) throws(WireError) -> (zeny: UInt32, items: UInt16) {
    (try frame.u32(at: offset), try frame.u16(at: offset + 12))
  }

  func write(into writer: inout Writer) {
    let start: Int = writer.count
    writer.u32(id)
    writer.u32(sender)
    writer.linkText(senderName, size: 24)
    writer.u32(receiver)
    writer.linkText(receiverName, size: 24)
    writer.zeros(start + Mail.dateOffset - writer.count)
    writer.u64(UInt64(date))
    writeContent(into: &writer)
    writer.zeros(start + Mail.size - writer.count)
  }

  func writeContent(into writer: inout Writer) {
    let start: Int = writer.count
    writer.u32(zeny)
    if items > 0 { writer.item(GameCharacter.countedItem, amount: items) }
    writer.zeros(start + Mail.contentSize - writer.count)
  }
}

extension Mail {
  init(in frame: Frame, at start: Int) throws(WireError) {
    (id, sender) = (try frame.u32(at: start), try frame.u32(at: start + 4))
    senderName = String(decoding: try frame.name(at: start + 8), as: UTF8.self)
    receiver = try frame.u32(at: start + Mail.receiverOffset)
    receiverName = String(decoding: try frame.name(at: start + Mail.receiverOffset + 4), as: UTF8.self)
    date = try frame.u32(at: start + Mail.dateOffset)
    (zeny, items) = try Mail.content(in: frame, at: start + Mail.contentOffset)
  }
}
