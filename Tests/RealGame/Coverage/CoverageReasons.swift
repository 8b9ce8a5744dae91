/// Why real play cannot produce a frame or a client action. Each reason was checked in the source of upstream rAthena.
enum CoverageReasons {
  /// By command.
  static let frames: [String: String] = [
    "2b13": "the map-server sends it only in answer to 2b1e",
    "2b17": "a map-server sends it only for an entry or a crossing that fails inside the servers",
    "2b18": "the extension keeps a stopping map-server from sending it",
    "2b19": "nothing calls `chrif_char_online`",
    "2b1e": "the bridge passes it to no map-server, because their addresses are the mesh's own",
    "2b2b": "needs a build with `VIP_ENABLE`",
    "3010": unused, "3011": unused, "3028": unused, "3038": unused,
    "3026": "nothing calls `intif_break_party`",
    "304c": "for these clients, `clif_parse_Mail_return` returns before it sends the frame",
    "3808": "nothing calls `mapif_acc_info_ack`",
    "3857": "the bridge stores these items itself, and sends no such frame",
  ]

  /// By handler.
  static let actions: [String: String] = [:]

  /// Frames and actions that need a feature which a tree may lack, by the scene that plays the feature.
  private static let optional: [PlayScene: [String]] = [
    .guildStorage: ["3018", "3019", "3818", "3819", "3056", "3856"],
    .elemental: ["307c", "307d", "307e", "307f", "387c", "387d", "387e"],
    .attendance: ["attendance_request"],
    .grading: ["enchantgrade_add", "enchantgrade_start", "enchantgrade_close"],
    .costume: ["changedress"],
  ]

  /// Reasons that hold only for a tree whose single map-server cannot play a scene.
  static func ofTree(where isUnplayable: (PlayScene) -> Bool) -> [String: String] {
    Dictionary(
      uniqueKeysWithValues: optional.filter { isUnplayable($0.key) }.flatMap { scene, keys in
        keys.map { ($0, "this tree's single map-server cannot play `play.\(scene.rawValue)`") }
      })
  }

  private static let unused: String = "rAthena has a length for it, but no sender"
}
