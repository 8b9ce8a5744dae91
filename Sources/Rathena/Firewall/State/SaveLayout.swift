package import RathenaProtocol

/// Offsets in rAthena's structs, from the build profile or else upstream's.
package struct SaveLayout: Hashable, Sendable {
  package static let stock: SaveLayout = SaveLayout([:])
  private static let stockStatusSize: Int = 8_856

  package let entry: EntryLayout

  // mmo_charstatus
  let baseExperience: Int
  let jobExperience: Int
  let zeny: Int
  let job: Int
  let hitPoints: Int
  let party: Int
  let guild: Int
  let name: Int
  let baseLevel: Int
  let jobLevel: Int
  let sex: Int
  let lastPoint: Int
  let savePoint: Int
  /// The renames and slot moves that are left, and the dates between them. Nil unless they are measured.
  let allowances: Range<Int>?
  private let measuredItemCounter: Int?

  // s_storage and item
  let firstItem: Int
  package let itemSize: Int
  let itemID: Int
  let amount: Int
  let equip: Int
  let refine: Int
  let favorite: Int
  let uniqueID: Int
  let equipSwitch: Int

  // mail_message and auction_data
  let mailSize: Int
  let mailSender: Int
  let mailReceiver: Int
  let mailTitle: Int
  let mailTime: Int
  let mailZeny: Int
  let auctionItem: Int

  private let isStatusMeasured: Bool
  /// An older profile measured some fields, and they are not where upstream has them.
  private let isStatusCustom: Bool
  private let areItemsMeasured: Bool
  private let areItemsCustom: Bool
  /// A character from the char-server had its last map where upstream has it.
  private var isStatusConfirmed: Bool = false

  /// - Parameter measured: sizes and offsets by C++ name.
  package init(_ measured: [String: Int]) {
    func value(_ name: String, _ stock: Int) -> Int {
      measured[name].flatMap { (0...65_535).contains($0) ? $0 : nil } ?? stock
    }
    entry = EntryLayout(measured)
    baseExperience = value("mmo_charstatus.base_exp", 24)
    jobExperience = value("mmo_charstatus.job_exp", 32)
    zeny = value("mmo_charstatus.zeny", 40)
    job = value("mmo_charstatus.class_", 44)
    hitPoints = value("mmo_charstatus.hp", 60)
    party = value("mmo_charstatus.party_id", 100)
    guild = value("mmo_charstatus.guild_id", 104)
    name = value("mmo_charstatus.name", 169)
    baseLevel = value("mmo_charstatus.base_level", 196)
    jobLevel = value("mmo_charstatus.job_level", 200)
    sex = value("mmo_charstatus.sex", 229)
    lastPoint = value("mmo_charstatus.last_point", 238)
    savePoint = value("mmo_charstatus.save_point", 264)
    let (rename, font) = (value("mmo_charstatus.rename", 0), value("mmo_charstatus.font", 0))
    allowances = rename > 0 && font > rename ? rename..<font : nil
    measuredItemCounter = measured["mmo_charstatus.uniqueitem_counter"].map { max(0, $0) }
    firstItem = value("s_storage.u", 24)
    itemSize = max(1, value("item", 77))
    itemID = value("item.nameid", 4)
    amount = value("item.amount", 8)
    equip = value("item.equip", 10)
    refine = value("item.refine", 15)
    favorite = value("item.favorite", 62)
    uniqueID = value("item.unique_id", 64)
    equipSwitch = value("item.equipSwitch", 72)
    mailSize = value("mail_message", 1_024)
    mailSender = value("mail_message.send_name", 8)
    mailReceiver = value("mail_message.dest_id", 32)
    mailTitle = value("mail_message.title", 60)
    mailTime = value("mail_message.timestamp", 624)
    mailZeny = value("mail_message.zeny", 632)
    auctionItem = value("auction_data.item", 60)
    isStatusMeasured = ["base_exp", "job_exp", "class_", "job_level"].allSatisfy {
      measured["mmo_charstatus." + $0] != nil
    }
    isStatusCustom = zeny != 40 || baseLevel != 196
    areItemsMeasured = [
      "s_storage.u", "item.nameid", "item.amount", "item.equip", "item.refine", "item.favorite", "item.unique_id",
      "item.equipSwitch",
    ]
    .allSatisfy { measured[$0] != nil }
    areItemsCustom = itemSize != 77
  }

  /// Whether the offsets hold for an `mmo_charstatus` of this size.
  package func readsStatus(ofSize size: Int) -> Bool {
    guard size >= savePoint else { return false }
    return isStatusMeasured || (!isStatusCustom && (isStatusConfirmed || size == SaveLayout.stockStatusSize))
  }

  /// Whether the offsets hold for an `s_storage` of this size: whole slots, and less than a word of padding.
  package func readsItems(ofSize size: Int) -> Bool {
    areItemsMeasured || (!areItemsCustom && size > firstItem && (size - firstItem) % itemSize < 4)
  }

  var readsAttachedItems: Bool { areItemsMeasured || !areItemsCustom }

  /// The counter is at the struct's end, so upstream's offset holds only for upstream's size.
  func itemCounter(inStatusOfSize size: Int) -> Int? {
    measuredItemCounter ?? (size == SaveLayout.stockStatusSize ? 8_832 : nil)
  }

  /// The struct's size changes with the number of skills, but its front does not. Only the char-server's structs may
  /// confirm that, and a confirmation stays, so a host cannot switch the checks off with an odd map name.
  mutating func confirm(by status: PackedStruct) {
    guard !isStatusConfirmed else { return }
    let map = status.field(lastPoint, count: 16).prefix { $0 != 0 }
    isStatusConfirmed = (1...11).contains(map.count) && map.allSatisfy { (0x21...0x7e).contains($0) }
  }
}
