/// One way in which a host's rAthena differs from the rAthena of a world.
package enum TreeMismatch: Hashable, Sendable {
  case file(TreeListing.Difference)
  case charStatus(here: UInt32, world: UInt32)
  case build(property: String, here: String, world: String)

  package var isOfBuild: Bool { if case .file = self { false } else { true } }

  /// Where to look, relative to the root of the tree.
  package var path: String { if case .file(let difference) = self { difference.path } else { "src" } }

  package var sentence: String {
    switch self {
    case .file(let difference): difference.sentence
    case .charStatus(let here, let world): "mmo_charstatus has \(here) bytes here, \(world) in the world"
    case .build(let property, let here, let world): "\(property) is \(here) in this build, \(world) in the world"
    }
  }
}

extension WorldTree {
  /// The listing that hosts must match.
  package var compared: TreeListing { rules ?? listing }

  /// How this host's tree differs from a world's: files first, then the build. Build properties that either side could
  /// not measure are not compared.
  package func mismatches(with world: WorldTree, limit: Int = 1) -> [TreeMismatch] {
    let files = world.rules == nil ? listing : compared
    var result = files.differences(from: world.compared, limit: limit).map(TreeMismatch.file)
    if let profile, let wanted = world.profile {
      result += wanted.changes(to: profile).map { .build(property: $0.what, here: $0.after, world: $0.before) }
    }
    if charStatusSize != 0, world.charStatusSize != 0, charStatusSize != world.charStatusSize {
      result.append(.charStatus(here: charStatusSize, world: world.charStatusSize))
    }
    return Array(result.prefix(limit))
  }

  /// Why this host may not run map-servers. Its tree may already be that of the next world.
  package func mismatch(withActive active: WorldTree?, next: WorldTree?) -> TreeMismatch? {
    guard let active, let mismatch = mismatches(with: active).first else { return nil }
    return next.map { mismatches(with: $0).isEmpty } == true ? nil : mismatch
  }
}

extension BuildProfile {
  /// The differences among the properties that both profiles know.
  package func changes(to other: BuildProfile) -> [WorldDifference.Change] {
    guard self != other else { return [] }
    var result: [WorldDifference.Change] = []
    func add(_ what: String, _ before: String, _ after: String) {
      if before != after { result.append(WorldDifference.Change(what: what, before: before, after: after)) }
    }
    func compare(_ name: String, _ before: Lengths, _ after: Lengths, absent: String) {
      func shown(_ length: Int16?) -> String { length.map { $0 < 0 ? "variable" : "\($0) bytes" } ?? absent }
      for id in Set(before.keys).union(after.keys).filter({ before[$0] != after[$0] }).sorted() {
        add("\(name) \(BuildProfile.shown(id: id))", shown(before[id]), shown(after[id]))
      }
    }
    add("PACKETVER", "\(clientDate)", "\(other.clientDate)")
    add("game mode", mode, other.mode)
    for (name, value) in layout.sorted(by: { $0.key < $1.key }) {
      if let after = other.layout[name] { add(name, "\(value)", "\(after)") }
    }
    guard probeRevision == other.probeRevision else { return result }
    if !toClient.isEmpty, !other.toClient.isEmpty {
      add("client encryption", isOpaque ? "on" : "off", other.isOpaque ? "on" : "off")
      compare("from-client", fromClient, other.fromClient, absent: "absent")
      compare("to-client", toClient, other.toClient, absent: "absent")
    }
    if hasLinkLengths, other.hasLinkLengths {
      compare("to-char", toCharServer, other.toCharServer, absent: "stock")
      compare("to-map", toMapServer, other.toMapServer, absent: "stock")
    }
    return result
  }
}
