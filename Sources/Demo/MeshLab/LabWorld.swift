package import Control
import Glibc
package import WorldData

/// Where the maps of a lab's world come from.
package struct LabWorld: Sendable {
  package enum Maps: Sendable, Hashable {
    /// Small maps that the lab makes itself.
    case generated(Int)
    /// `map_cache.dat` files, in the order in which they are searched.
    case caches([String])
    /// rAthena's root.
    case rathena(String)
  }

  package var maps: Maps
  /// As `mesh-ctl world build --shards` takes it; `nil`: the default.
  package var shards: String?
  /// 1, 3 or 5: the first hosts of the lab vote. 0: `world build` chooses three.
  package var voters: Int
  /// So many of the first hosts are skipped for that.
  package var firstVoter: Int = 0
  /// Copies wanted of each shard, the owner's included, unless fewer hosts are there.
  package var copies: Int

  package init(_ maps: Maps, shards: String? = nil, voters: Int = 1, copies: Int = Lab.wantedCopies) {
    self.maps = maps
    self.shards = shards
    self.voters = voters
    self.copies = copies
  }

  /// A few dozen maps: enough that every host of a small mesh owns something, and quickly spread.
  package static let small = LabWorld(.generated(48), shards: "auto 12")
}

extension Lab {
  /// Copies of each shard unless a world says otherwise: what `replication_factor` is by itself.
  package static let wantedCopies = 3

  package var worldFile: String { folder + "/lab.world" }

  package func publishedWorld() throws(LabError) -> World {
    guard let bytes = LabFiles.read(worldFile), let bundle = try? WorldBundle(bytes) else {
      throw LabError("\(worldFile) is not a readable world")
    }
    return bundle.document.world
  }

  /// Builds, signs and publishes a world through the first member, as an operator does.
  package func publish(_ world: LabWorld) throws(LabError) {
    let file = worldFile
    var build = ["world", "build", "--dir", operatorFolder, "--no-input", "--output", file]
    switch world.maps {
    case .generated(let count):
      let cache = folder + "/map_cache.dat"
      try LabFiles.write(try LabWorld.cache(maps: count), to: cache)
      build += ["--map-cache", cache]
    case .caches(let files): for path in files { build += ["--map-cache", path] }
    case .rathena(let root): build += play == nil ? try optionsForMaps(of: root) : ["--rathena", root]
    }
    if world.copies == 1 { build += ["--set", "map_settings.min_replication=1"] }
    if let shards = world.shards { build += ["--shards", shards] }
    let copies = "map_settings.replication_factor=\(world.copies)"
    for setting in requirements + [copies] { build += ["--set", setting] }
    let hasCandidates = {
      (self.ask(self.members[0], WorldRequest(), within: 10) as WorldReply?)?.suggestedVoters != nil
    }
    guard world.voters > 0 || LabClock.wait(upTo: 30, for: hasCandidates) else {
      throw LabError("\(members[0].name) suggests no voters")
    }
    for member in members.dropFirst(world.firstVoter).prefix(world.voters) {
      guard let reply: WorldReply = ask(member, WorldRequest(), within: 10) else {
        throw LabError("\(member.name) does not say which voter it is")
      }
      build += ["--voter", reply.voter]
    }
    try control(build)
    try sign(file)
    try waitUntilStable()
    try publish(file: file)
  }

  /// Placement skips hosts that joined less than 5 s ago, so an earlier world would get owners and replicas by chance.
  private func waitUntilStable() throws(LabError) {
    let running: [Member] = members.filter(\.isRunning)
    let query: EventsRequest = EventsRequest(limit: EventsRequest.limitMaximum)
    for observer in running {
      var missing: Set<String> = Set(running.map(\.name)).subtracting([observer.name])
      _ = LabClock.wait(upTo: 60, every: 0.1) {
        let events: [EventReport] = (ask(observer, query, within: 5) as EventsReply?)?.events ?? []
        missing.subtract(events.filter { $0.name == .memberStableUp }.compactMap(\.subject?.name))
        return missing.isEmpty
      }
      guard missing.isEmpty else {
        throw LabError("\(observer.name) does not count \(missing.sorted().joined(separator: " ")) as stable")
      }
    }
  }

  /// A world with a tree's rules would make every host without map-servers unfit to own a shard.
  private func optionsForMaps(of root: String) throws(LabError) -> [String] {
    let maps: LabTreeMaps
    do { maps = try LabTreeMaps(of: root) } catch { throw LabError("the maps of \(root) cannot be read: \(error)") }
    let list = folder + "/maps.conf"
    try LabFiles.write(maps.names.map { "map: \($0.text)\n" }.joined(), to: list)
    return ["--maps", list] + maps.cachePaths.flatMap { ["--map-cache", $0] }
  }

  private func sign(_ file: String) throws(LabError) {
    try control(["world", "sign", file, "--dir", operatorFolder, "--passphrase-file", passphraseFile, "--no-input"])
  }

  private func publish(file: String) throws(LabError) {
    try control(["world", "publish", file, "--dir", operatorFolder, "--no-input"])
  }

  /// A volunteer's host takes the order only as the steward, so every member is asked.
  package func pin(_ shard: String, to host: Member, within seconds: Double) throws(LabError) {
    let isOrdered = LabClock.wait(upTo: seconds, every: 1) {
      members.contains { steward in
        (try? runControl(["pin", shard, host.name, "--yes", "--no-input", "--socket", steward.socket]))?.status == 0
      }
    }
    guard isOrdered else { throw LabError("\(shard) cannot be pinned to \(host.name)") }
  }

  /// Who owns what now: each shard as its owner tells it, or as anybody tells it as long as nobody says that he owns it.
  package func shards(within seconds: Double = 2) -> [MapsReply.Shard] {
    var found: [String: (shard: MapsReply.Shard, isOwn: Bool)] = [:]
    for member in members where member.isRunning && !member.isFrozen {
      guard let reply: MapsReply = ask(member, MapsRequest(), within: seconds) else { continue }
      for shard in reply.shards {
        let isOwn = shard.owner?.name == member.name
        guard let before = found[shard.name] else {
          found[shard.name] = (shard, isOwn)
          continue
        }
        if shard.epoch > before.shard.epoch || shard.epoch == before.shard.epoch && isOwn && !before.isOwn {
          found[shard.name] = (shard, isOwn)
        }
      }
    }
    return found.values.map { entry in
      var shard = entry.shard
      // Who does not own a shard cannot tell whether its owner acts.
      if !entry.isOwn, shard.state == .acting { shard.state = .held }
      return shard
    }.sorted { $0.name < $1.name }
  }

  /// Waits until the owner of each of `count` shards acts and `copies` hosts are in sync. Says what it still waits for.
  package func waitForOwners(
    of count: Int? = nil, copies: Int, within seconds: Double
  ) -> (shards: [MapsReply.Shard], missing: [String]) {
    var shards: [MapsReply.Shard] = []
    var missing: [String] = []
    _ = LabClock.wait(upTo: seconds, every: 0.2) {
      shards = self.shards()
      missing = shards.filter { $0.state != .acting || $0.copies.count < copies }.map { shard in
        "\(shard.name): \(shard.state.rawValue), replicas on \(names(shard.copies)), "
          + (shard.learners.isEmpty ? "" : "\(names(shard.learners)) learning, ")
          + "owner \(shard.owner?.name ?? "none"), "
          + "epoch \(shard.epoch)" + (shard.why.map { " (\($0))" } ?? "")
      }
      if shards.isEmpty { missing = ["no world is active"] }
      if let count, shards.count < count { missing.append("\(shards.count) of \(count) shards are known") }
      return missing.isEmpty
    }
    return (shards, missing)
  }
}

private func names(_ hosts: [HostName]) -> String { hosts.map(\.shown).joined(separator: " ") }

extension LabWorld {
  /// A map cache of `count` small maps with names in a few regions.
  fileprivate static func cache(maps count: Int) throws(LabError) -> [UInt8] {
    let regions = ["alb", "cmd", "gef", "moc", "pay", "prt"]
    var maps: [(name: MapName, object: MapObject)] = []
    for number in 0..<count {
      let region = regions[number % regions.count]
      let side = 20 + number % 13
      // A border of walls, and a wall in it that is elsewhere on each map.
      let cells = (0..<side * side).map { cell -> UInt8 in
        let (row, column) = cell.quotientAndRemainder(dividingBy: side)
        let isBorder = row == 0 || column == 0 || row == side - 1 || column == side - 1
        return isBorder || cell == side + 1 + number % (side - 2) ? 1 : 0
      }
      guard let name = MapName("\(region)_lab\(number / regions.count)"), let size = MapSize(width: side, height: side),
        let object = cells.withUnsafeBytes({ try? MapObject(size: size, cells: $0) })
      else { throw LabError("map number \(number) of the generated world cannot be made") }
      maps.append((name, object))
    }
    return MapCache.bytes(of: maps)
  }
}
