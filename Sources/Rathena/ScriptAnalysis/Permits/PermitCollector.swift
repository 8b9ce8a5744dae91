import Hashing
package import ScriptPermits
package import WorldData

extension PermitTable {
  /// What the scripts of each shard can do. Every map-server loads the `instanceMaps`.
  package init(
    _ scripts: LoadedScripts, _ databases: DatabaseScripts, shards: [ShardName: [MapName]], instanceMaps: [MapName],
    cache: AnalysisCache = AnalysisCache()
  ) {
    let atlas = ShardAtlas(scripts, shards: shards, instanceMaps: Set(instanceMaps))
    var collector = PermitCollector(scripts, databases, atlas)
    let context: [UInt8] = collector.context.withBytes { [UInt8]($0) }
    var permits: [Permit: PermitScope] = collector.permitsWithoutNPC(databases)
    let files: [String: [Int]] = Dictionary(grouping: scripts.npcs.indices) { scripts.npcs[$0].place.file }
    for (file, npcs) in files {
      let key: Digest = AnalysisCache.key("permits", [context, [UInt8](file.utf8)])
      let part: PermitTable = collector.table(ofNPCs: npcs, at: key, in: cache)
      for (permit, scope) in part.all { permits[permit] = permits[permit]?.union(scope) ?? scope }
    }
    self.init(permits)
  }
}

/// Finds the shards on which each piece of code can run, and gives them its permits.
///
/// Results are cached, so whatever the collector reads must be part of `context` or of `stamp`.
private struct PermitCollector {
  private typealias Acts = Set<ScriptTracer.Act>

  /// A label that runs on some shards.
  private struct Visit: Hashable {
    let npc: Int
    let label: String
    let scope: PermitScope
  }

  private static let startUpLabels: [String] = ["oninit", "oninterifinit", "oninterifinitonce"]

  private var permits: [Permit: PermitScope] = [:]
  private let scripts: LoadedScripts
  private let tracer: ScriptTracer
  private let functionNames: [Int: String]
  private var atlas: ShardAtlas
  private var pending: [Visit] = []
  private var visited: Set<Visit> = []
  private var npcsByLabel: [String: [Int]] = [:]
  private var readBodies: Set<Int> = []
  private var soughtLabels: Set<String> = []

  init(_ scripts: LoadedScripts, _ databases: DatabaseScripts, _ atlas: ShardAtlas) {
    (self.scripts, self.atlas) = (scripts, atlas)
    tracer = ScriptTracer(scripts.bodies + databases.bodies, functions: scripts.functions)
    functionNames = Dictionary(uniqueKeysWithValues: scripts.functions.map { ($1, $0) })
    for (index, npc) in scripts.npcs.enumerated() {
      guard let body = npc.body else { continue }
      for label in scripts.bodies[body].flow.spans.keys { npcsByLabel[label, default: []].append(index) }
    }
  }

  /// The hash of what the permits of any file can depend on: maps, NPCs, functions and the texts in shared variables.
  var context: Digest {
    var writer = CacheWriter()
    atlas.describe(to: &writer)
    writer.addNumber(scripts.npcs.count)
    for npc in scripts.npcs {
      writer.add(npc.name)
      writer.add(npc.uniqueName)
      writer.add(npc.place.file)
      writer.addOptional(npc.map?.text)
      writer.addOptional(npc.original)
      writer.addNumber(npc.body == nil ? 0 : 1)
    }
    let functions: [Int] = functionNames.keys.filter { scripts.bodies[$0].flow.hasEffects }.sorted()
    let names: [String] = functions.compactMap { functionNames[$0] }
    writer.add(names)
    writer.addBytes(stamp(files: functions.map { scripts.bodies[$0].file }, labels: []))
    for variable in tracer.shared.keys.sorted() {
      writer.add(variable)
      writer.addOptional(tracer.shared[variable])
    }
    return AnalysisCache.key("context", [writer.bytes])
  }

  private func stamp(files: [String], labels: [String]) -> [UInt8] {
    var writer = CacheWriter()
    for file in files {
      if let key = scripts.fileKeys[file] { writer.addDigest(key) }
    }
    for label in labels { writer.addOptional(npcsByLabel[label]) }
    return writer.bytes
  }

  mutating func table(ofNPCs npcs: [Int], at key: Digest, in cache: AnalysisCache) -> PermitTable {
    if let known = cache.stored(FilePermits.self, at: key),
      known.stamp == stamp(files: known.files, labels: known.labels)
    {
      return known.table
    }
    (readBodies, soughtLabels) = ([], [])
    for npc in npcs {
      if let body = readBody(of: npc) { add(npc: npc, body: body) }
      // The shard of a duplicate has copies of its sources.
      if scripts.npcs[npc].original != nil { copy(npc, to: atlas.home(of: npc)) }
    }
    let found = PermitTable(finish())
    let files: [String] = Set(readBodies.map { scripts.bodies[$0].file }).sorted()
    let labels: [String] = soughtLabels.sorted()
    let state: [UInt8] = stamp(files: files, labels: labels)
    cache.store(FilePermits(table: found, files: files, labels: labels, stamp: state), at: key)
    return found
  }

  /// The permits that item scripts and spawn lines cause.
  mutating func permitsWithoutNPC(_ databases: DatabaseScripts) -> [Permit: PermitScope] {
    for index in databases.bodies.indices {
      add(tracer.acts(from: [""], in: scripts.bodies.count + index, of: nil), of: nil, on: .all)
    }
    for (map, event, _) in scripts.spawnEvents {
      let place = atlas.home(ofMap: map.text) ?? .all
      grant(.event, event, place)
      guard let row = PermitCommands.rows["summon"]?.first, NamePattern.isExact(event) else { continue }
      addGuest(event, row, [], of: nil, on: place)
    }
    return finish()
  }

  /// Follows the pending labels, and takes the permits that were granted since the last call.
  private mutating func finish() -> [Permit: PermitScope] {
    while let visit = pending.popLast() {
      add(acts(from: [visit.label], of: visit.npc), of: visit.npc, on: visit.scope)
    }
    let granted: [Permit: PermitScope] = permits
    (permits, visited) = ([:], [])
    return granted
  }

  private mutating func grant(_ kind: Permit.Kind, _ subject: String, _ scope: PermitScope, _ operands: [[String]] = [])
  {
    let patterns = operands.map { $0.map(TextPattern.init(name:)) }
    grant(Permit(kind, TextPattern(name: subject), operands: patterns), scope)
  }

  private mutating func grant(_ permit: Permit, _ scope: PermitScope) {
    permits[permit] = permits[permit]?.union(scope) ?? scope
  }

  private func name(_ npc: Int) -> String { scripts.npcs[npc].uniqueName }

  private mutating func readBody(of npc: Int) -> Int? {
    guard let body = scripts.npcs[npc].body else { return nil }
    readBodies.insert(body)
    return body
  }

  private mutating func spans(of npc: Int) -> [String: Range<Int>] {
    guard let body = readBody(of: npc) else { return [:] }
    return scripts.bodies[body].flow.spans
  }

  private mutating func acts(from labels: [String], of npc: Int) -> Acts {
    guard let body = readBody(of: npc) else { return [] }
    return tracer.acts(from: labels, in: body, of: scripts.npcs[npc])
  }

  private mutating func candidates(named name: String, label: String) -> [Int] {
    if let found = atlas.npcs(like: name) { return found }
    guard NamePattern.isExact(label) else { return [] }
    soughtLabels.insert(label)
    return npcsByLabel[label] ?? []
  }

  private static func needsClassZero(_ acts: Acts) -> Bool {
    acts.contains {
      switch $0 {
      case .command(let name, let arguments): PermitCommands.needsClassZero(name, argumentCount: arguments.count)
      case .write(let names, _, _): names.contains(NamePattern.anything)
      }
    }
  }

  // MARK: Where code runs

  private mutating func add(npc: Int, body: Int) {
    guard !scripts.bodies[body].flow.steps.isEmpty else { return }
    let (home, isFloating) = (atlas.home(of: npc), scripts.npcs[npc].map == nil)
    let labels = spans(of: npc).keys.filter {
      $0.isEmpty || $0.hasPrefix("ontouch") ? !isFloating : $0.hasPrefix("on") && !Self.startUpLabels.contains($0)
    }
    add(acts(from: labels, of: npc), of: npc, on: home)
    add(acts(from: Self.startUpLabels, of: npc), of: npc, on: home, isStartUp: true)
    for label in labels where label.hasPrefix("onpc") || label.hasPrefix("onnpckill") {
      visit(npc, label, on: .all)
      // rAthena turns an event that has waited for another script into a timer of the player.
      if !Self.needsClassZero(acts(from: [label], of: npc)) { grant(.timer, name(npc) + "::" + label, .all) }
    }
    var isHarmless: [Pause: Bool] = [:]
    for pause in Pause.allCases {
      guard let acts = tracer.acts(after: pause, in: body, of: scripts.npcs[npc]) else { continue }
      let followsPlayer = pause == .sleepWithPlayer || pause == .attachment
      add(acts, of: npc, on: followsPlayer ? .all : home)
      if followsPlayer { copy(npc, to: .all) }
      isHarmless[pause] = !Self.needsClassZero(acts)
    }
    // A record of either kind may stand at `progressbar_npc`.
    for (kind, pause) in [(Permit.Kind.resume, Pause.sleep), (.resumeWithPlayer, .sleepWithPlayer)]
    where Set([pause, .progress].compactMap { isHarmless[$0] }) == [true] {
      grant(kind, name(npc), .all)
    }
  }

  private mutating func copy(_ npc: Int, to scope: PermitScope) {
    for source in atlas.lineage(of: npc) where ![scope, .all].contains(atlas.home(of: source)) {
      grant(.copy, name(source), scope)
    }
  }

  private mutating func visit(_ npc: Int, _ label: String, on scope: PermitScope) {
    let visit = Visit(npc: npc, label: label, scope: scope)
    guard visited.insert(visit).inserted else { return }
    copy(npc, to: scope)
    pending.append(visit)
  }

  /// An event whose NPC and label are both computed has no known code.
  private mutating func handlers(of event: String) -> [(npc: Int, label: String)] {
    guard let (name, label) = event.cut(at: "::") else { return [] }
    let (pattern, isExact) = (Array(label.lowercased().utf8), NamePattern.isExact(label))
    let npcs: [Int] = candidates(named: name, label: label.lowercased())
    return npcs.flatMap { npc in
      spans(of: npc).keys.filter {
        isExact ? $0.utf8.elementsEqual(pattern) : NamePattern.matches(pattern, Array($0.utf8))
      }
      .map { (npc, $0) }
    }
  }

  // MARK: What it does

  private mutating func add(_ acts: Acts, of npc: Int?, on scope: PermitScope, isStartUp: Bool = false) {
    // Random values differ between map-servers, so one of them has to share its own.
    let isRepeatable = isStartUp && !acts.contains { if case .command("rand", _) = $0 { true } else { false } }
    for act in acts {
      switch act {
      case .write(let names, let npcs, let body):
        for name in names { write(name.before("["), of: npcs, in: body, by: npc, on: scope, isRepeatable) }
      case .command(let command, let arguments):
        for row in PermitCommands.rows[command] ?? [] where row.method == .guest && row.argument < arguments.count {
          for value in arguments[row.argument] where !value.isEmpty {
            addGuest(value, row, arguments, of: npc, on: scope)
          }
        }
        if PermitCommands.teams.contains(command) {
          for event in arguments.dropFirst(3).prefix(2).joined() where !event.isEmpty { grant(.event, event, scope) }
        }
        // Each map-server runs such start-up code for its own maps.
        if isStartUp, scope == .all, command != "duplicate", !command.hasPrefix("agit") { continue }
        addState(command, arguments, of: npc, on: scope)
        let calls = CallPermits(scripts: scripts, command: command, arguments: arguments, npc: npc, scope: scope)
        for permit in calls.permits(&atlas) { grant(permit, scope) }
      }
    }
  }

  private mutating func write(
    _ variable: String, of npcs: [String]?, in body: Int, by npc: Int?, on scope: PermitScope, _ isRepeatable: Bool
  ) {
    let isOpen = variable.hasPrefix(NamePattern.anything)
    let kind: Permit.Kind = isRepeatable && scope == .all ? .initialise : .write
    if npcs == nil, isOpen || variable.hasPrefix("$") { grant(kind, (isOpen ? "$" : "") + variable, scope) }
    guard isOpen || variable.hasPrefix(".") && !variable.hasPrefix(".@") else { return }
    if npcs == nil, let function = functionNames[body] { return grant(kind, ".f\(function)\t\(variable)", scope) }
    var owners = npcs == nil ? npc.map { [$0] } ?? [] : []
    for pattern in npcs ?? [] {
      if let found = atlas.npcs(like: pattern), pattern != NamePattern.local {
        owners += found
      } else {
        grant(kind, ".n\(NamePattern.anything)\t\(variable)", scope)
      }
    }
    for owner in owners.compactMap({ atlas.lineage(of: $0).last }) {
      let home = atlas.home(of: owner)
      if home != .all { grant(.own, name(owner), home) }
      grant(isRepeatable && npcs == nil ? .initialise : kind, ".n\(name(owner))\t\(variable)", scope)
    }
  }

  /// Commands whose effect becomes a shared value or a record, or that start more code.
  private mutating func addState(_ command: String, _ arguments: [[String]], of npc: Int?, on scope: PermitScope) {
    let first = arguments.first ?? []
    switch command {
    case "agitstart", "agitend": grant(.write, "war\t1", scope)
    case "agitstart2", "agitend2", "agitstart3", "agitend3": grant(.write, "war\t" + command.suffix(1), scope)
    case "warppartner": grant(.call, "warpchar", scope, [[NamePattern.anything]] + arguments + [[NamePattern.number]])
    case "npcshopupdate" where arguments.count > 3:
      // A price of 0 changes only the stock.
      for shop in first where arguments[2] != ["0"] { grant(.shop, shop, .all, Array(arguments[1...2])) }
    case "npcshopitem", "npcshopadditem", "npcshopdelitem", "npcshopupdate", "npcshopattach":
      for shop in first { grant(.shop, shop, .all) }
    case "bindatcmd" where arguments.count > 1:
      let levels = arguments.dropFirst(2) + [["0"], ["100"]].dropFirst(arguments.count - 2)
      for word in first { grant(.bind, word, .all, [arguments[1]] + levels) }
    case "duplicate":
      for pattern in first {
        grant(.duplicate, pattern, scope)
        for source in atlas.npcs(like: pattern) ?? [] { visitAll(of: source, on: scope) }
      }
    case "donpcevent":
      for event in first where event.lowercased().hasSuffix("::oninit") {
        for (target, label) in handlers(of: event) {
          visit(target, label, on: atlas.home(of: target) == .all ? scope : atlas.home(of: target))
        }
      }
    case "initnpctimer", "startnpctimer", "attachnpctimer":
      var targets = npc.map { [$0] } ?? []
      for pattern in first where command != "attachnpctimer" {
        if let found = atlas.npcs(like: pattern) { targets += found } else { grant(.write, "timer\t" + pattern, scope) }
      }
      for target in targets where scripts.npcs[target].map == nil { grant(.write, "timer\t" + name(target), scope) }
      guard command == "attachnpctimer" || arguments.last == ["1"] else { return }
      for target in targets { addAttachedTimer(of: target, on: scope) }
    default: break
    }
  }

  /// A timer with a player follows that player to every shard, under the name `NPC::OnTimer`.
  private mutating func addAttachedTimer(of npc: Int, on scope: PermitScope) {
    let labels = spans(of: npc).keys.filter { $0.hasPrefix("ontimer") }.sorted()
    guard !labels.isEmpty else { return }
    for label in labels { visit(npc, label, on: .all) }
    let owners =
      [name(npc)] + (atlas.home(of: npc) == .all && scripts.npcs[npc].map != nil ? [Permit.generatedNPC] : [])
    let isHarmless = !Self.needsClassZero(acts(from: labels, of: npc))
    for owner in owners { grant(.timer, owner + "::ontimer", isHarmless ? .all : scope) }
  }

  private mutating func visitAll(of npc: Int, on scope: PermitScope) {
    for label in spans(of: npc).keys where label.isEmpty || label.hasPrefix("on") && !Self.startUpLabels.contains(label)
    {
      visit(npc, label, on: scope)
    }
  }

  /// An operand for which the extension copies an NPC of another shard.
  private mutating func addGuest(
    _ value: String, _ row: CommandTable.Row, _ arguments: [[String]], of npc: Int?, on scope: PermitScope
  ) {
    var place = row.name == "addtimer" || row.name == "bindatcmd" ? .all : scope
    if let map = PermitCommands.rows[row.name]?.first(where: { $0.operand == .map }) {
      for name in arguments[map.argument].flatMap({ atlas.maps(like: $0) ?? [$0] }) {
        place = place.union(atlas.home(ofMap: name) ?? (NamePattern.isExact(name) ? scope : .all))
      }
    }
    let targets = atlas.npcs(like: value.before("::"))
    if targets == nil { grant(.copy, NamePattern.anything, place) }
    for target in targets ?? [] {
      if row.name == "duplicate_dynamic" { visitAll(of: target, on: place) }
      copy(target, to: place)
    }
    guard row.operand == .event else { return }
    let handlers = handlers(of: value)
    for (target, label) in handlers
    where ![place, .all].contains(atlas.home(of: target)) || label == "oninit" || label.hasPrefix("ontouch") {
      visit(target, label, on: place)
    }
    var events = value.hasPrefix(NamePattern.local) ? [] : [value]
    if events.isEmpty || npc.map({ atlas.home(of: $0) == .all && targets == [$0] }) == true {
      events.append(Permit.generatedNPC + "::" + (value.cut(at: "::")?.after ?? NamePattern.anything))
    }
    switch row.name {
    case "bindatcmd": break
    case "addtimer", "doevent":
      let isHarmless =
        !handlers.isEmpty && !handlers.contains { Self.needsClassZero(acts(from: [$0.label], of: $0.npc)) }
      // The event of `doevent` waits for its script, and becomes a timer if that script warps.
      let isQueued = row.name == "doevent"
      for event in events where isHarmless || !isQueued { grant(.timer, event, isHarmless && !isQueued ? .all : scope) }
    default:
      for event in events { grant(.event, event, place) }
      // Without a player, the copy passes the event to the original, under any label of that place.
      for (target, label) in handlers where ![place, .all].contains(atlas.home(of: target)) {
        let spans = spans(of: target)
        let aliases = spans.keys.filter { !$0.isEmpty && spans[$0] == spans[label] }.sorted()
        grant(.call, "donpcevent", place, [[""], aliases.map { name(target) + "::" + $0 }])
      }
    }
  }
}
