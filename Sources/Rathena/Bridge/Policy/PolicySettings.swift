package import RathenaProtocol
package import ScriptPermits
package import Wire

/// What the operator's configuration says about the rights of hosts.
package struct PolicySettings: Sendable {
  /// Frames of the operator's own build that volunteers may send, and where each names a visitor. `.nobody` lets the
  /// frame pass whatever it contains.
  package var customFrames: [UInt16: Subject] = [:]

  package init() {}
}

/// What the world says about the rights of hosts.
package struct WorldRules: Sendable {
  /// The highest class that may run map-servers.
  package var ownersTrustClass: UInt8
  /// The shards that always run on class 0.
  package var trustedShards: Set<ShardID> = []
  /// The map of each castle.
  package var castles: [UInt16: LinkMapName]
  /// Texts that the game's own items and scripts give to `bonus_script`.
  package var bonusScripts: Set<[UInt8]>
  package var permits: PermitTable? {
    didSet {
      saveLimits = SaveLimits(lists: permits?.lists(named: "save limits") ?? [])
      let groups: [Int]? = permits?.lists(named: "player groups").first
      playerGroups = groups.map { Set($0.map { UInt32(clamping: $0) }) } ?? WorldRules.stockPlayerGroups
    }
  }
  package var saveLimits: SaveLimits = SaveLimits(lists: [])
  /// The rAthena groups without GM powers. Upstream's, in a world that does not list them.
  private(set) var playerGroups: Set<UInt32> = WorldRules.stockPlayerGroups

  /// - Parameter castles: empty for upstream's, in a world that does not list them.
  package init(ownersTrustClass: UInt8 = 1, castles: [UInt16: LinkMapName] = [:], bonusScripts: Set<[UInt8]> = []) {
    self.ownersTrustClass = ownersTrustClass
    self.castles = castles.isEmpty ? WorldRules.stockCastles : castles
    self.bonusScripts = bonusScripts
  }

  /// Players, super players and VIPs.
  private static let stockPlayerGroups: Set<UInt32> = [0, 1, 5]
  private static let stockCastles: [UInt16: LinkMapName] = {
    func realms(_ prefixes: String...) -> [String] { prefixes.flatMap { prefix in (1...5).map { "\(prefix)\($0)" } } }
    let maps: [String] =
      realms("aldeg_cas0", "gefg_cas0", "payg_cas0", "prtg_cas0")
      + ["nguild_alde", "nguild_gef", "nguild_pay", "nguild_prt"]
      + realms("schg_cas0", "arug_cas0", "te_aldecas", "te_prtcas0")
    return maps.enumerated().reduce(into: [:]) { $0[UInt16($1.offset)] = LinkMapName($1.element) }
  }()
}

/// Why a host has no right to send a frame.
package enum Denial: String, CaseIterable, Hashable, Sendable {
  case trustClass = "the host's class may not run map-servers"
  case operatorOnly = "only class 0 hosts may send this frame"
  case customFrame = "no rule in bridge.custom_frames allows this frame"
  case notVisitor = "the player is not a visitor of this shard"
  case wrongIdentity = "the frame uses another player's name or id"
  case notMember = "no visitor has the required role in this party or guild"
  case notOwner = "no visitor owns this companion or mail"
  case badValue = "a field has a value that is not allowed"
  case badText = "a text does not end inside its field"
  case badMapName = "a map name is too long or contains quotes or unprintable bytes"
  case badVariable = "a variable has a name or value that is not allowed; the variable was removed"
  case negativeValue = "zeny or an amount of items is negative"
  case noGMCommand = "no class 0 door saw a GM type this command"
  case notRequested = "the player's door saw no such request"
  case tooFrequent = "the host has sent too many announcements"
  case noShop = "the player has opened no shop"
  case noLogin = "the player has no login"
  case notMarried = "the characters are not married"
  case storageNotOpen = "this shard has not opened the guild's storage"
  case foreignCastle = "the castle is on another shard"
  case bonusScript = "a bonus script contains code; the script was removed"
}
