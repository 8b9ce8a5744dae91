/// The parts of the char-link protocol that differ between rAthena builds.
package struct LinkDialect: Sendable {
  package let toCharServer: FrameTable
  package let toMapServer: FrameTable
  package let character: CharacterLayout
  package let mail: MailLayout
  package let bonusScript: BonusScriptLayout
  package let guild: GuildLayout
  package let storage: StorageFraming
  package let fields: FrameLayouts
  /// Struct sizes and field offsets by C++ name, as far as they were measured.
  package let measured: [String: Int]

  /// Upstream rAthena with default options. Used for worlds without a build profile.
  package static let stock: LinkDialect = LinkDialect()

  /// - Parameters:
  ///   - toCharServer: lengths of frames that differ from upstream's; -1 for a variable length.
  ///   - toMapServer: the same for the other direction.
  ///   - layout: measured struct sizes and field offsets by C++ name. Upstream's apply to the rest.
  package init(
    toCharServer: [UInt16: Int16] = [:], toMapServer: [UInt16: Int16] = [:], layout: [String: Int] = [:]
  ) {
    self.toCharServer = FrameTable.toCharServer.overridden(by: toCharServer)
    self.toMapServer = FrameTable.toMapServer.overridden(by: toMapServer)
    measured = layout.filter { (0..<FrameTable.largest).contains($0.value) }
    character = CharacterLayout(measured)
    mail = MailLayout(measured)
    bonusScript = BonusScriptLayout(measured)
    guild = GuildLayout(measured)
    storage = StorageFraming(measured)
    fields = FrameLayouts(measured)
  }

  /// The name under which a profile has the offset of a frame's struct, if it is not upstream's.
  package static func startKey(_ command: UInt16) -> String { "0x\(String(command, radix: 16)).struct" }
}

/// Field offsets in `mmo_charstatus`. The defaults hold for upstream since March 2023, whatever the struct's size.
package struct CharacterLayout: Sendable {
  package static let stock: CharacterLayout = CharacterLayout([:])
  /// A map name and two coordinates.
  static let pointSize: Int = LinkMapName.size + 4

  let isMeasured: Bool
  package let entry: EntryLayout
  let hitPoints: Int
  package let party: Int
  package let guild: Int
  package let clan: Int
  package let name: Int
  package let sex: Int
  package let lastPoint: Int
  /// Nil before March 2023. Those builds do not redirect a player who enters on a `nosave` map.
  package let lastInstance: Int?
  package let savePoint: Int

  package init(_ measured: [String: Int]) {
    isMeasured = measured["mmo_charstatus.save_point"] != nil
    entry = EntryLayout(measured)
    hitPoints = measured["mmo_charstatus.hp"] ?? 60
    party = measured["mmo_charstatus.party_id"] ?? 100
    guild = measured["mmo_charstatus.guild_id"] ?? 104
    clan = measured["mmo_charstatus.clan_id"] ?? 124
    name = measured["mmo_charstatus.name"] ?? 169
    sex = measured["mmo_charstatus.sex"] ?? 229
    lastPoint = measured["mmo_charstatus.last_point"] ?? 238
    lastInstance = isMeasured ? measured["mmo_charstatus.last_point_instanceid"] : 260
    savePoint = measured["mmo_charstatus.save_point"] ?? 264
  }
}

/// Field offsets in `mail_message`. The defaults hold for clients since 2015-05-13.
package struct MailLayout: Sendable {
  /// `MAIL_MAX_INBOX`, for a build whose size of a mail has not been measured.
  private static let inboxSlots: Int = 30
  private static let inboxHeader: Int = 18

  /// Nil when the build has not been measured.
  package let size: Int?
  package let senderName: Int
  package let receiver: Int
  let title: Int
  package let body: Int
  let timestamp: Int
  /// The items follow.
  let zeny: Int
  let itemSize: Int

  package init(_ measured: [String: Int]) {
    size = measured["mail_message"]
    senderName = measured["mail_message.send_name"] ?? 8
    receiver = measured["mail_message.dest_id"] ?? 32
    title = measured["mail_message.title"] ?? 60
    body = measured["mail_message.body"] ?? 100
    timestamp = measured["mail_message.timestamp"] ?? 624
    zeny = measured["mail_message.zeny"] ?? 632
    itemSize = max(1, measured["item"] ?? 77)
  }

  /// The slots of a 3848. Each begins with its mail's id, or with 0.
  package func mails(in inbox: Frame) -> [UnsafeRawBufferPointer] {
    let size = max(4, size ?? (inbox.count - MailLayout.inboxHeader) / MailLayout.inboxSlots)
    return stride(from: MailLayout.inboxHeader, to: inbox.count, by: size).map {
      UnsafeRawBufferPointer(rebasing: inbox.bytes[$0...].prefix(size))
    }
  }
}

/// Size and field offsets of `bonus_script_data`, which starts with the script's text.
package struct BonusScriptLayout: Sendable {
  package let size: Int
  package let duration: Int
  package let icon: Int

  package init(_ measured: [String: Int]) {
    size = measured["bonus_script_data"] ?? 528
    duration = measured["bonus_script_data.tick"] ?? 512
    icon = measured["bonus_script_data.icon"] ?? 522
  }
}

/// Field offsets in `mmo_guild` that depend on the build's limits.
package struct GuildLayout: Sendable {
  /// The members end here.
  package let positions: Int
  package let notice: Int
  package var positionCount: Int { max(0, notice - positions) / GuildLayout.positionSize }

  package static let positionSize: Int = 36

  init(_ measured: [String: Int]) {
    positions = measured["mmo_guild.position"] ?? 6_168
    notice = measured["mmo_guild.mes1"] ?? 6_888
  }
}
