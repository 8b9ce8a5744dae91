import RathenaProtocol
import Wire

/// A `mail_message` inside a frame.
struct Parcel {
  private let frame: PackedStruct
  private let start: Int

  init(mail frame: PackedStruct, at start: Int) {
    self.frame = frame
    self.start = start
  }

  func receiver(_ layout: SaveLayout) -> UInt32 { frame.integer(start + layout.mailReceiver) }
  func zeny(_ layout: SaveLayout) -> Int64 { Int64(frame.integer(start + layout.mailZeny, as: UInt32.self)) }
  func items(_ layout: SaveLayout) -> ItemList { ItemList(frame, start: start + layout.mailZeny + 4, layout) }
  /// Holds for any layout of items.
  func hasItems(_ layout: SaveLayout) -> Bool {
    layout.readsAttachedItems ? !items(layout).contents.isEmpty : frame.bytes.count > start + layout.mailZeny + 4
  }

  /// As many 304d frames as it takes to send all of this to a character.
  static func mails(zeny: Int64, items: [ItemList.Stack], to character: UInt32, wall: UInt64, _ layout: SaveLayout)
    -> [[UInt8]]
  {
    let (start, size) = (8, 8 + layout.mailSize)
    let firstSlot = start + layout.mailZeny + 4
    let slots = max(1, (size - firstSlot) / layout.itemSize)
    var (zeny, items) = (zeny, items[...])
    var mails: [[UInt8]] = []
    while zeny > 0 || !items.isEmpty {
      var mail = PackedStruct(bytes: [], size: size)
      mail.set(0, to: Command.sendMail)
      mail.set(2, to: UInt16(clamping: size))
      mail.set(start + layout.mailSender, to: Array("Server".utf8))
      mail.set(start + layout.mailReceiver, to: character)
      mail.set(start + layout.mailTitle, to: Array("Returned to you".utf8))
      mail.set(start + layout.mailTime, to: wall / Nanoseconds.seconds(1))
      let share = Int32(clamping: zeny)
      mail.set(start + layout.mailZeny, to: share)
      zeny -= Int64(share)
      for (index, stack) in items.prefix(slots).enumerated() {
        mail.set(firstSlot + index * layout.itemSize, to: stack.item.whole)
        mail.set(firstSlot + index * layout.itemSize + layout.amount, to: Int16(clamping: stack.amount))
      }
      items = items.dropFirst(slots)
      mails.append(mail.whole)
    }
    return mails
  }
}
