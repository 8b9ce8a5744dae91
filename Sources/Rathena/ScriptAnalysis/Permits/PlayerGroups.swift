package import ScriptPermits

/// The groups of `conf/groups.yml` and its imports that have no GM powers (`docs/reference/frames.md`).
package struct PlayerGroups {
  private struct Group {
    var name: String = ""
    var level: Int = 0
    /// Each starts with its kind: `@` for a command, `#` for a command on another player, and nothing for a permission.
    var rights: Set<String> = []
    var parents: Set<String> = []
  }

  /// Scripts and `bindatcmd` give powers by level. Lower levels are customary for donors.
  private static let staffLevel: Int = 20
  /// Stock commands that create value, act on or look up other players, or change a map or the server.
  private static let commands: String = """
    accinfo addfame addperm addwarp adjgroup agi agitend agitend2 agitend3 agitstart agitstart2 agitstart3 allowks \
    allskill ban baselevelup broadcast cartlist cash char_ban char_block char_unban char_unblock clanspy cleanarea \
    cleanmap clearweather clone cloneequip clonestat clouds clouds2 completequest con crt day delitem dex disguiseall \
    disguiseguild divorce doom doommap erasequest evilclone fakename fireworks fog follow gmotd grade guildlevelup \
    guildrecall guildspy gvgoff gvgon hide hidenpc homevolution homlevel int item item2 itembound itembound2 itemlist \
    jail jailfor jobchange joblevelup jumpto kami kamib kamic kick kickall kill killer killmonster killmonster2 \
    leaves limitedsale lkami loadnpc localbroadcast luk macrochecker makeegg makehomun mapexit mapflag marry monster \
    monsterbig monsterignore monstersmall mute mutearea night npcmove npctalk nuke option partyrecall partysharelvl \
    partyspy points pow produce pvpoff pvpon questskill raise raisemap recall recallall refine refreshall rmvperm \
    sakura send set setbattleflag setcard setquest shownpc sizeall sizeguild skilloff skillon skillpoint slaveclone \
    snow sound spl sta stat_all statuspoint storagelist str summon trade trait_all traitpoint unban undisguiseall \
    undisguiseguild unjail unloadnpc unloadnpcfile unmute useskill vip vit where whogm wis zeny
    """
  private static let permissions: String = """
    all_commands all_equipment all_skill any_warp bypass_max_stat can_trade_bounded channel_admin hack_info \
    hide_session item_unconditional join_chat kick_chat macro_detect macro_register receive_requests \
    skill_unconditional trade_unconditional use_changemaptype use_check who_display_aid
    """
  private static let permissionPowers: Set<String> = Set(permissions.split(separator: " ").map(String.init))
  private static let powers: Set<String> = permissionPowers.union(commands.split(separator: " ").map { "@\($0)" })

  /// Empty for a tree without groups.
  package let ids: [Int]
  /// The `@` command of each alias.
  package let aliases: [String: String]

  package init(isRenewal: Bool, read: TreeReader) throws(ScriptFailure) {
    let aliases: [String: String] = try PlayerGroups.readAliases(isRenewal: isRenewal, read: read)
    self.aliases = aliases
    let fields: [String] = ["Name", "Level", "Commands", "CharCommands", "Permissions", "Inherit"]
    var groups: [Int: Group] = [:]
    for item in try YAMLDatabase("conf/groups.yml", fields: fields, isRenewal: isRenewal, read: read).items {
      guard let id = UInt32(item.id) else { continue }
      for entry in item.entries { PlayerGroups.take(entry, into: &groups[Int(id), default: Group()], aliases) }
    }
    // An account whose powers are withheld falls to group 0, so what that group has is no power.
    let common: Set<String> = PlayerGroups.powers(of: groups[0] ?? Group(), among: groups)
    let least: Int = max(PlayerGroups.staffLevel, (groups[0]?.level ?? 0) + 1)
    ids = groups.filter { _, group in
      group.level < least && PlayerGroups.powers(of: group, among: groups).isSubset(of: common)
    }.keys.sorted()
  }

  package func added(to table: PermitTable) -> PermitTable { table.adding([ids], named: "player groups") }

  private static func readAliases(isRenewal: Bool, read: TreeReader) throws(ScriptFailure) -> [String: String] {
    var found: [String: String] = [:]
    let database = try YAMLDatabase(
      "conf/atcommands.yml", id: "Command", fields: ["Aliases"], isRenewal: isRenewal, read: read)
    for item in database.items {
      for entry in item.entries where entry.path.dropFirst(2) == ["Aliases", "-"] {
        found[entry.value.lowercased()] = item.id.lowercased()
      }
    }
    return found
  }

  private static func take(_ entry: YAMLOutline.Entry, into group: inout Group, _ aliases: [String: String]) {
    let (keys, value): ([String], String) = (Array(entry.path.dropFirst(2)), entry.value.lowercased())
    if keys == ["Name"] { group.name = value }
    if keys == ["Level"] { group.level = Int(value) ?? .max }
    guard keys.count == 2 else { return }
    let name: String = keys[1].lowercased()
    func set(_ names: Set<String>, in all: inout Set<String>) {
      all = value == "false" ? all.subtracting(names) : all.union(names)
    }
    switch keys[0] {
    case "Inherit": set([name], in: &group.parents)
    case "Commands": set(["@" + (aliases[name] ?? name)], in: &group.rights)
    case "CharCommands": set(["#" + (aliases[name] ?? name)], in: &group.rights)
    case "Permissions": set(name == "all_permission" ? permissionPowers : [name], in: &group.rights)
    default: break
    }
  }

  /// With the inherited ones, which a group cannot switch off.
  private static func powers(of group: Group, among groups: [Int: Group]) -> Set<String> {
    var (rights, seen, open): (Set<String>, Set<String>, Set<String>) = (group.rights, [], group.parents)
    while let name = open.popFirst() {
      guard seen.insert(name).inserted else { continue }
      for parent in groups.values where parent.name == name {
        rights.formUnion(parent.rights)
        open.formUnion(parent.parents)
      }
    }
    return rights.filter { powers.contains($0) || $0.hasPrefix("#") || $0.hasPrefix("@reload") }
  }
}
