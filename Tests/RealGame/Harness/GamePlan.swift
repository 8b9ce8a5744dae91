/// How a suite's game differs from the quickstart's.
struct GamePlan {
  /// The classes of the hosts that join home.
  var hosts: [Int] = [0, 0]
  /// The text of a shard file; `nil` leaves the layout to `setup`.
  var shards: String?
  /// Added to the tree on both servers, besides `SceneContent.common`.
  var contents: [SceneContent] = []
  /// If false, the servers load only the maps and stock scripts that `contents` and `shards` name.
  var hasWholeWorld: Bool = false
  /// Further changes to both trees.
  var edit: (GameTree) throws -> Void = { _ in }
  /// `key=value`, for `setup` and `join`.
  var settings: [String] = []
  var network: GameNetwork.Kind = .local
  /// Home starts as plain rAthena, and the suite calls `Game.startMesh` itself.
  var startsPlain: Bool = false
  /// If false, `Game.start` starts only the single map-server's side.
  var hasMesh: Bool = true
  /// If false, the suite starts the single map-server's side itself.
  var startsSingle: Bool = true
  /// Home's tree lacks the extension, so that `setup` installs and builds it.
  var buildsExtension: Bool = false
  /// The hosts begin with the previous release and its extension, instead of the one under test.
  var startsReleased: Bool = false
  /// If false, no single map-server is installed, and the suite must not use `Game.single`.
  var hasSingle: Bool = true
  /// If false, `Mesh.setUp` skips the rehearsal of the shards, and `Mesh.deploy` also the trial on a standby.
  var rehearses: Bool = false
  /// Of rAthena's servers. Unless it is root, it has rights only on the game's database, as most operators set it up.
  var databaseUser: String = "game"
  /// In bytes, for each host of the mesh from `setup` on.
  var memoryLimit: Int?
  /// As in the quickstart, one token admits all of `hosts`.
  var hasOneToken: Bool = false
  /// The analysis keeps no shard on class 0, except for SQL. Volunteers then run every scene, under the bridge's checks.
  /// No user has this mode.
  var blindsAnalysis: Bool = false
  /// Only the mesh gets it. Its first use builds the whole map-server.
  var mod: SourceMod?

  static let withoutStandbys: String = "supervisor.warm_standby=0"

  /// Whether every shard gets one.
  var hasStandbys: Bool { !settings.contains(GamePlan.withoutStandbys) && memoryLimit == nil }

  func apply(to tree: GameTree, isRenewal: Bool) throws {
    let all = [.common] + contents
    if !hasWholeWorld { try SmallWorld(for: all, shards: shards).apply(to: tree, isRenewal: isRenewal) }
    try tree.add(all)
    try edit(tree)
  }
}
