package import WorldData

/// The call sites of a tree, each with the maps whose map-server can run it.
package struct ScriptQueries {
  private static let commandPrefix: [UInt8] = Array("query_".utf8)

  /// `nil` stands for all maps.
  private var entries: [(site: CallSite, maps: Set<MapName>?)] = []

  /// - Parameter instanceMaps: those that every map-server loads.
  package init(_ scripts: LoadedScripts, instanceMaps: [MapName]) {
    let (functions, npcs) = (Set(scripts.functions.values), Dictionary(grouping: scripts.npcs, by: \.body))
    for (index, body) in scripts.bodies.enumerated() where !body.callSites.isEmpty {
      let places = npcs[index]?.map(\.map) ?? []
      let maps = Set(places.compactMap(\.self))
      // Items and computed names can call any function. A floating NPC without events runs only as its duplicates.
      let hasEvents = body.eventLabels.contains { !$0.hasPrefix("ontouch") }
      let isEverywhere =
        functions.contains(index) || places.contains(nil) && (hasEvents || maps.isEmpty)
        || maps.contains { $0.isTemplate || instanceMaps.contains($0) }
      guard isEverywhere || !maps.isEmpty else { continue }
      for var site in body.callSites {
        if !hasEvents, !functions.contains(index) { site.runsOnStandby = false }
        entries.append((site, isEverywhere ? nil : maps))
      }
    }
  }

  /// Gives each query to the further shards on which its NPC's code runs, in a copy or with a player.
  package mutating func follow(_ trust: ScriptTrust) {
    for (index, entry) in entries.enumerated() {
      guard let own = entry.maps, let others = trust.queryMaps[entry.site.place] else { continue }
      entries[index].maps = others?.union(own)
    }
  }

  /// Adds the queries in the scripts of items and other YAML databases.
  package mutating func addDatabases(among files: [String], cache: AnalysisCache = AnalysisCache(), read: TreeReader)
    throws(ScriptFailure)
  {
    var source = ScriptSource()
    for file in files where file.hasSuffix(".yml") {
      let found = try source.analysis("queries", of: file, cache: cache, read: read) { (bytes: [UInt8]) -> [Int] in
        ScriptQueries.linesWithQueries(in: bytes)
      }
      for line in found?.value ?? [] {
        add(at: Place(file: file, line: line), reason: "it is in a YAML database; move it into a script function")
      }
    }
  }

  private static func linesWithQueries(in bytes: [UInt8]) -> [Int] {
    guard !bytes.starts(ofCommand: commandPrefix).isEmpty else { return [] }
    var numbers: [Int] = []
    for (index, line) in bytes.textLines.enumerated() where !["#", "//"].contains(where: line.trimmed.hasPrefix) {
      if line.cut(at: "query_sql") != nil || line.cut(at: "query_logsql") != nil { numbers.append(index + 1) }
    }
    return numbers
  }

  /// Adds SQL that any map-server can run, and that has no template.
  package mutating func add(at place: Place, reason: String) {
    entries.append((CallSite(at: place, .unapprovable(reason: reason)), nil))
  }

  /// The maps with queries of their own.
  package var maps: Set<MapName> { Set(entries.flatMap { $0.maps ?? [] }) }

  /// - Parameter others: further sites of the world, which share the limit and come first.
  package func sites(in shards: [ShardName: [MapName]], after others: [CallSite] = []) -> [CallSite] {
    let shardOfMap = Dictionary(uniqueKeysWithValues: shards.flatMap { name, maps in maps.map { ($0, name) } })
    // The rest is room for the last entry.
    var (sites, room) = (others, others.reduce(CallSite.totalSizeLimit - 8_192) { $0 - $1.encodedSizeBound })
    for (var site, maps) in entries {
      site.shards = Set((maps ?? []).compactMap { shardOfMap[$0] }.map { .init(named: $0) })
      room -= site.encodedSizeBound
      guard room >= 0 else {
        let reason = "the call sites from here on exceed \(CallSite.totalSizeLimit >> 10) KiB"
        return sites + [CallSite(at: site.place, .unapprovable(reason: reason))]
      }
      sites.append(site)
    }
    return sites
  }
}
