import RathenaProtocol

/// Build options, struct sizes and field offsets from the common headers.
struct LayoutProbe: Codable, Sendable {
  let clientDate: Int
  let isRenewal: Bool
  /// By `struct`, `struct.field` or macro name; absent where the tree lacks it.
  let values: [String: Int]
  /// What the field checks need besides `values`.
  let fields: [String: Int]

  /// The bridge takes these from the profile.
  private static let required: [String] =
    keys("mmo_charstatus", "party_id guild_id name sex last_point save_point zeny hp base_level")
    + keys("bonus_script_data", "tick flag icon type")
    + keys("mail_message", "send_name dest_id title body timestamp zeny")
    + StorageFraming.headFields.map(\.name)
  /// A field that older trees lack, and structs that travel whole, which must be equal on all hosts.
  private static let optional: [String] = [
    "mmo_charstatus.last_point_instanceid", "item", "s_storage", "s_pet", "s_homunculus", "s_mercenary", "s_elemental",
    "party", "mmo_guild", "status_change_data", "quest", "achievement", "auction_data",
    "mmo_charstatus.clan_id", "mmo_guild.position", "mmo_guild.mes1",
  ]
  /// The firewall reads these, and reports a layout as unknown without them.
  private static let firewall: [String] =
    keys("mmo_charstatus", "base_exp job_exp class_ job_level uniqueitem_counter")
    + keys("item", "nameid amount equip refine favorite unique_id equipSwitch") + ["s_storage.u", "auction_data.item"]
  /// The bridge has these built in.
  private static let fixed: [String: Int] = [
    "NAME_LENGTH": 24, "MAP_NAME_LENGTH_EXT": 16, "TABLE_STORAGE": 3, "TABLE_GUILD_STORAGE": 4, "time_t": 8,
    "mmo_charstatus.char_id": 0, "mmo_charstatus.account_id": 4, "s_point_str.x": 16, "s_point_str.y": 18,
    "s_storage.id": 8,
    "s_storage.type": 12, "s_storage.max_amount": 16, "s_storage.stor_id": 18, "s_storage.state": 20,
    "s_pet.pet_id": 8, "s_homunculus.hom_id": 24, "s_mercenary.mercenary_id": 0, "s_mercenary.char_id": 4,
    "s_elemental.elemental_id": 0, "s_elemental.char_id": 4, "party_member.account_id": 0, "party_member.char_id": 4,
    "guild_member.account_id": 0, "guild_member.char_id": 4, "mail_message.id": 0, "auction_data.auction_id": 0,
  ]
  /// Built in too, but a deviation costs only the initial count of online clan members.
  private static let clan: [String: Int] = ["clan": 4_272, "clan.connect_member": 70]
  /// Built in too, but needed only to authorise the frames of volunteers.
  private static let authorisation: [String: Int] = [
    "mmo_charstatus.partner_id": 8, "party.member": 32, "party_member": 56, "party_member.name": 8,
    "mmo_guild.member": 88, "guild_member": 80, "guild_member.position": 34,
    "guild_member.name": 36, "guild_position": 36, "guild_position.mode": 24, "mail_data.msg": 8,
    "mail_message.send_id": 4, "s_homunculus.char_id": 28, "auction_data.seller_id": 4, "auction_data.seller_name": 8,
  ]

  /// Ends of ranges in the field checks.
  private static let limits: [String] = ["MAX_INVENTORY", FieldProfile.lastHomunculus]

  private static let valueKeys: [String] =
    required + optional + firewall + limits + [fixed, clan, authorisation].flatMap(\.keys)

  /// All that the compiler is asked, in the same order in every process.
  static var questions: [String] { (valueKeys + FieldProfile.questions).sorted() }

  private static func keys(_ type: String, _ fields: String) -> [String] {
    [type] + fields.split(separator: " ").map { "\(type).\($0)" }
  }

  static func includes(_ tree: SourceTree) -> [UInt8] {
    ["common/mmo.hpp", "common/socket.hpp"].filter { tree.has("src/" + $0) }.flatMap {
      "#include \"\(tree.root)/src/\($0)\"\n".utf8
    }
  }

  /// The common headers, followed by the macros of interest as constants.
  static func headers(_ tree: SourceTree, _ compiler: Compiler) throws(ProbeFailure) -> SourceTokens {
    let macros = (["PACKETVER"] + fixed.keys.filter(isConstant).sorted()).map {
      "const long long mesh_\($0) = \($0);\n"
    }
    let mode =
      "#ifdef RENEWAL\nconst int mesh_RENEWAL = 1;\n#endif\n"
      + limits.map { "#ifdef \($0)\nconst long long mesh_\($0) = \($0);\n#endif\n" }.joined()
    return SourceTokens(try compiler.preprocess(source: includes(tree) + Array((macros.joined() + mode).utf8))) { _ in
      false
    }
  }

  private static func isConstant(_ key: String) -> Bool { key.first?.isUppercase == true }

  init(headers: SourceTokens, compiler: Compiler) throws(ProbeFailure) {
    var queries = ConstantQueries(headers)
    var asked: [String: ConstantQueries.Query] = [:]
    for key in LayoutProbe.valueKeys { asked[key] = queries.ask(LayoutProbe.expression(key)) }
    let members = FieldProfile.questions.reduce(into: [:]) { $0[$1] = queries.ask(LayoutProbe.expression($1)) }
    let (date, renewal) = (queries.ask("mesh_PACKETVER"), queries.ask("mesh_RENEWAL"))
    let answers = try queries.answers(from: compiler)
    guard let date = answers[date] else { throw ProbeFailure(reason: "PACKETVER is not a number") }
    clientDate = date
    isRenewal = answers[renewal] != nil
    values = asked.compactMapValues { answers[$0] }
    fields = FieldProfile.entries(from: members.compactMapValues { answers[$0] })
  }

  private static func expression(_ key: String) -> String {
    let parts = key.split(separator: ".")
    return switch parts.count {
    case 1: isConstant(key) ? "mesh_" + key : "sizeof(\(key))"
    case 2: "__builtin_offsetof(struct \(parts[0]), \(parts[1]))"
    default: "sizeof(\(parts[0])::\(parts[1]))"
    }
  }

  /// Where the bridge would misread this build.
  var deviations: [String] {
    let found =
      LayoutProbe.required.filter { values[$0] == nil }.map { "\($0) is missing" } + deviations(from: LayoutProbe.fixed)
    guard found.isEmpty, StorageFraming.places(values) == nil else { return found }
    return ["s_storage does not have dirty, status, amount and lock in its first \(StorageFraming.headSize) bytes"]
  }

  var clanDeviations: [String] { deviations(from: LayoutProbe.clan) }

  var authorisationDeviations: [String] { deviations(from: LayoutProbe.authorisation) }

  private func deviations(from expected: [String: Int]) -> [String] {
    expected.filter { values[$0.key] != $0.value }.map {
      "\($0.key) is \(values[$0.key].map(String.init) ?? "missing"), expected \($0.value)"
    }.sorted()
  }
}
