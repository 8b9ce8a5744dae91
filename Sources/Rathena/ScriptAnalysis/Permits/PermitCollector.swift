import Hashing
package import ScriptPermits
package import WorldData

extension PermitTable {
  /// The files are traced and cached in so many groups. Each group repeats the code that it shares with others.
  private static let groupCount: Int = 32

  /// What the scripts of each shard can do. Every map-server loads the `instanceMaps`.
  package init(
    _ scripts: LoadedScripts, _ databases: DatabaseScripts, shards: [ShardName: [MapName]], instanceMaps: [MapName],
    cache: AnalysisCache = AnalysisCache()
  ) {
    let atlas = ShardAtlas(scripts, shards: shards, instanceMaps: Set(instanceMaps))
    var collector = PermitCollector(scripts, databases, atlas)
    let context: [UInt8] = collector.context().withBytes { [UInt8]($0) }
    var permits: [Permit: PermitScope] = collector.permitsWithoutNPC(databases)
    let files: [String: [Int]] = Dictionary(grouping: scripts.npcs.indices) { scripts.npcs[$0].place.file }
    let groups = Dictionary(grouping: files.keys.sorted().enumerated()) { $0.offset * Self.groupCount / files.count }
    for (number, group) in groups {
      let key: Digest = AnalysisCache.key("permits", [context, [UInt8(number)]])
      let part: PermitTable = collector.table(ofNPCs: group.flatMap { files[$0.element] ?? [] }, at: key, in: cache)
      for (permit, scope) in part.all { permits[permit] = permits[permit]?.union(scope) ?? scope }
    }
    self.init(permits)
  }
}

/// Finds the shards on which each piece of code can run, and gives them its permits.
///
/// Results are cached, so whatever the collector reads must be part of `context` or of `stamp`.
private struct PermitCollector {
  /// Something that happens on some shards.
  private struct Placed<Subject: Hashable>: Hashable {
    let subject: Subject
    let scope: PermitScope
    var isStartUp: Bool = false
    var isRepeatable: Bool = false

    func with<Other>(_ other: Other) -> Placed<Other> {
      Placed<Other>(subject: other, scope: scope, isStartUp: isStartUp, isRepeatable: isRepeatable)
    }
  }

  private struct Visit: Hashable {
    let npc: Int
    let start: ScriptTracer.Start
  }

  /// An event of an NPC that every shard has, as an operand in the code of a node.
  private struct CommonEvent {
    let node: Int
    let value: String
    let row: CommandTable.Row
    let arguments: [[String]]
  }

  /// What has been followed for the permits that are being collected.
  private struct Progress {
    var pending: [Placed<Visit>] = []
    var visits: Set<Placed<Visit>> = []
    var nodes: Set<Placed<Int>> = []
    var acts: Set<Placed<ScriptActs.Act>> = []
    var copies: Set<Placed<Int>> = []
    var traces: [Visit: Int] = [:]
    var labelIndexes: [Int: LabelIndex] = [:]
    /// By NPC.
    var runs: [Placed<Int>: Set<Int>] = [:]
    var commonEvents: [Placed<Int>: [CommonEvent]] = [:]
  }

  private var permits: [Permit: PermitScope] = [:]
  private let scripts: LoadedScripts
  private let view: ScriptActs
  private var tracer: ScriptTracer
  private let functionNames: [Int: String]
  /// For each NPC the one that owns its code and variables, and for each body that NPC.
  private var sources: [Int] = []
  private var owners: [Int: Int] = [:]
  private var atlas: ShardAtlas
  private var progress: Progress = Progress()
  private var readBodies: Set<Int> = []
  private var soughtLabels: Set<String> = []

  init(_ scripts: LoadedScripts, _ databases: DatabaseScripts, _ atlas: ShardAtlas) {
    view = ScriptActs(scripts.bodies + databases.bodies, functions: scripts.functions)
    (self.scripts, self.atlas, tracer) = (scripts, atlas, ScriptTracer(view, npcs: scripts.npcs))
    functionNames = Dictionary(uniqueKeysWithValues: scripts.functions.map { ($1, $0) })
    for (index, npc) in scripts.npcs.enumerated() {
      sources.append(npc.original.map { sources[$0] } ?? index)
      if let body = npc.body { owners[body] = sources[index] }
    }
  }

  /// The hash of what the permits of any file can depend on: maps, NPCs, functions and the texts in shared variables.
  mutating func context() -> Digest {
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
    writer.addBytes(stamp(files: Set(functions.map { scripts.bodies[$0].file }).sorted(), labels: []))
    for variable in view.shared.keys.sorted() {
      writer.add(variable)
      writer.addOptional(view.shared[variable])
    }
    return AnalysisCache.key("context", [writer.bytes])
  }

  private mutating func stamp(files: [String], labels: [String]) -> [UInt8] {
    var writer = CacheWriter()
    for file in files {
      if let key = scripts.fileKeys[file] { writer.addDigest(key) }
    }
    for label in labels { writer.add(atlas.npcs(withLabel: label)) }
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
      add(tracer.run(.label(""), in: scripts.bodies.count + index, by: nil), of: nil, on: .all)
    }
    for (map, event, _) in scripts.spawnEvents {
      let place = atlas.home(ofMap: map.text) ?? .all
      grant(.event, event, place)
      guard let row = CommandTable.rows["summon"]?.first, NamePattern.isExact(event) else { continue }
      addGuest(event, row, [], on: place)
    }
    return finish()
  }

  /// Follows the pending labels, and takes the permits that were granted since the last call.
  private mutating func finish() -> [Permit: PermitScope] {
    while let visit = progress.pending.popLast() {
      if let run = run(visit.subject.start, of: visit.subject.npc) { add(run, of: visit.subject.npc, on: visit.scope) }
    }
    addOwnEvents()
    let granted: [Permit: PermitScope] = permits
    (permits, progress, tracer) = ([:], Progress(), ScriptTracer(view, npcs: scripts.npcs))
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

  private mutating func labels(of npc: Int, like pattern: String) -> [String] {
    guard let body = readBody(of: npc) else { return [] }
    let flow: ScriptFlow = scripts.bodies[body].flow
    return progress.labelIndexes[body, default: LabelIndex(flow)].labels(like: pattern)
  }

  private mutating func run(_ start: ScriptTracer.Start, of npc: Int) -> Int? {
    guard let body = readBody(of: npc) else { return nil }
    let visit = Visit(npc: npc, start: start)
    let run: Int = progress.traces[visit] ?? tracer.run(start, in: body, by: npc)
    progress.traces[visit] = run
    return run
  }

  private mutating func isHarmless(_ start: ScriptTracer.Start, of npc: Int) -> Bool {
    run(start, of: npc).map { !tracer.has($0, .needsClassZero) } ?? true
  }

  /// Class 0 counts the gains of a queued event against the volunteer, but checks none of its commands.
  private mutating func mayBeQueued(_ label: String, of npc: Int) -> Bool {
    run(.label(label), of: npc).map { !tracer.has($0, .endsOnClassZero) && !tracer.has($0, .usesSQL) } ?? true
  }

  private mutating func candidates(named name: String, label: String) -> [Int] {
    if let found = atlas.npcs(like: name) { return found }
    guard NamePattern.isExact(label) else { return [] }
    soughtLabels.insert(label)
    return atlas.npcs(withLabel: label)
  }

  // MARK: Where code runs

  private mutating func add(npc: Int, body: Int) {
    guard !scripts.bodies[body].flow.steps.isEmpty else { return }
    let (home, isFloating) = (atlas.home(of: npc), scripts.npcs[npc].map == nil)
    // Many NPCs only talk and warp.
    if scripts.bodies[body].flow.steps.contains(where: { $0.rule == nil }) {
      add(tracer.run(.play(isFloating: isFloating), in: body, by: npc), of: npc, on: home)
    }
    if scripts.bodies[body].startsItself {
      add(tracer.run(.startUp, in: body, by: npc), of: npc, on: home, isStartUp: true)
    }
    for (label, _) in scripts.bodies[body].playerEvents {
      visit(npc, .label(label), on: .all)
      // rAthena turns an event that has waited for another script into a timer of the player.
      if mayBeQueued(label, of: npc) { grant(.timer, name(npc) + "::" + label, .all) }
    }
    var goesOn: [Pause: Bool] = [:]
    for pause: Pause in [.sleep, .progress, .sleepWithPlayer, .attachment] where view.can(pause, in: body) {
      let run: Int = tracer.run(.after(pause), in: body, by: npc)
      let followsPlayer = pause == .sleepWithPlayer || pause == .attachment
      add(run, of: npc, on: followsPlayer ? .all : home)
      if followsPlayer { copy(npc, to: .all) }
      goesOn[pause] = !tracer.has(run, .endsOnClassZero)
    }
    // A record of either kind may stand at `progressbar_npc`.
    for (kind, pause) in [(Permit.Kind.resume, Pause.sleep), (.resumeWithPlayer, .sleepWithPlayer)]
    where Set([pause, .progress].compactMap { goesOn[$0] }) == [true] {
      grant(kind, name(npc), .all)
    }
    if view.can(.queuedEvent, in: body) { addQueuedEvents(Journey(npc: npc, body: body, pause: .queuedEvent)) }
  }

  /// The events of `doevent` run where their caller has sent its player.
  private mutating func addQueuedEvents(_ journey: Journey) {
    let runs: [Int] = journey.runs(in: &tracer)
    let acts: [ScriptActs.Act] = tracer.acts(of: runs)
    var place: PermitScope = .shards([])
    for destination in acts.flatMap({ Journey.destinations(of: $0, at: journey.pause) }) {
      if case .map(let name) = destination { place = place.union(atlas.homes(ofMapsLike: name)) } else { place = .all }
    }
    guard place != .shards([]) else { return }
    for case .command("doevent", let arguments, _) in acts {
      for (value, row) in PermitCommands.guests(of: "doevent", arguments) { addGuest(value, row, arguments, on: place) }
    }
  }

  private mutating func copy(_ npc: Int, to scope: PermitScope) {
    var next: Int? = npc
    while let source = next, progress.copies.insert(Placed(subject: source, scope: scope)).inserted {
      if ![scope, .all].contains(atlas.home(of: source)) { grant(.copy, name(source), scope) }
      next = scripts.npcs[source].original
    }
  }

  private mutating func visit(_ npc: Int, _ start: ScriptTracer.Start, on scope: PermitScope) {
    let visit = Placed(subject: Visit(npc: npc, start: start), scope: scope)
    guard progress.visits.insert(visit).inserted else { return }
    copy(npc, to: scope)
    progress.pending.append(visit)
  }

  /// An event whose NPC and label are both computed has no known code.
  private mutating func handlers(of event: String) -> [(npc: Int, label: String)] {
    guard let (name, label) = event.cut(at: "::") else { return [] }
    let pattern: String = label.lowercased()
    return candidates(named: name, label: pattern).flatMap { npc in labels(of: npc, like: pattern).map { (npc, $0) } }
  }

  // MARK: What it does

  private mutating func add(_ run: Int, of npc: Int?, on scope: PermitScope, isStartUp: Bool = false) {
    // Random values differ between map-servers, so one of them has to share its own.
    let place = Placed(
      subject: run, scope: scope, isStartUp: isStartUp, isRepeatable: isStartUp && !tracer.has(run, .isRandom))
    if let npc { progress.runs[Placed(subject: npc, scope: scope), default: []].insert(run) }
    var pending: [Int] = [run]
    while let node = pending.popLast() {
      guard progress.nodes.insert(place.with(node)).inserted else { continue }
      pending += tracer.graph.edges.successors[node]
      for (act, _) in tracer.graph.acts[node] {
        noteCommonEvents(of: act, in: node, on: scope)
        if progress.acts.insert(place.with(act)).inserted { add(place.with(act)) }
      }
    }
  }

  private mutating func add(_ act: Placed<ScriptActs.Act>) {
    let scope: PermitScope = act.scope
    // Each map-server runs such start-up code for its own maps.
    let isRepeated: Bool = act.isStartUp && scope == .all
    switch act.subject {
    case .trust: break
    case .write(let names, let npcs, let body):
      for name in names { write(name.before("["), of: npcs, in: body, on: scope, act.isRepeatable) }
    case .timer(let npc, let isAttached): if !isRepeated { addTimer(of: npc, isAttached: isAttached, on: scope) }
    case .command(let command, let arguments, let npc):
      for (value, row) in PermitCommands.guests(of: command, arguments) { addGuest(value, row, arguments, on: scope) }
      if PermitCommands.teams.contains(command) {
        for event in arguments.dropFirst(3).prefix(2).joined() where !event.isEmpty { grant(.event, event, scope) }
      }
      if isRepeated, command != "duplicate", !command.hasPrefix("agit") { return }
      addState(command, arguments, on: scope)
      let calls = CallPermits(scripts: scripts, command: command, arguments: arguments, npc: npc, scope: scope)
      for permit in calls.permits(&atlas) { grant(permit, scope) }
    }
  }

  private mutating func noteCommonEvents(of act: ScriptActs.Act, in node: Int, on scope: PermitScope) {
    guard case .command(let command, let arguments, _) = act else { return }
    for (value, row) in PermitCommands.guests(of: command, arguments) where row.operand == .event {
      guard let targets = atlas.npcs(like: value.before("::")), targets.count == 1, atlas.home(of: targets[0]) == .all
      else { continue }
      progress.commonEvents[Placed(subject: targets[0], scope: scope), default: []].append(
        CommonEvent(node: node, value: value, row: row, arguments: arguments))
    }
  }

  /// An NPC that every shard has may name its own event while it has a generated name.
  private mutating func addOwnEvents() {
    var callers: [Int: Set<Int>] = [:]
    for (npc, events) in progress.commonEvents {
      guard let runs = progress.runs[npc] else { continue }
      for event in events {
        let nodes: Set<Int> = callers[event.node] ?? tracer.graph.edges.reaching([event.node])
        callers[event.node] = nodes
        guard !nodes.isDisjoint(with: runs) else { continue }
        addGuest(event.value, event.row, event.arguments, on: npc.scope, isOwn: true)
      }
    }
  }

  private mutating func write(
    _ variable: String, of npcs: [String]?, in body: Int, on scope: PermitScope, _ isRepeatable: Bool
  ) {
    let isOpen = variable.hasPrefix(NamePattern.anything)
    let kind: Permit.Kind = isRepeatable && scope == .all ? .initialise : .write
    if npcs == nil, isOpen || variable.hasPrefix("$") { grant(kind, (isOpen ? "$" : "") + variable, scope) }
    guard isOpen || variable.hasPrefix(".") && !variable.hasPrefix(".@") else { return }
    if npcs == nil, let function = functionNames[body] { return grant(kind, ".f\(function)\t\(variable)", scope) }
    var owners = npcs == nil ? self.owners[body].map { [$0] } ?? [] : []
    for pattern in npcs ?? [] {
      if let found = atlas.npcs(like: pattern), pattern != NamePattern.local {
        owners += found
      } else {
        grant(kind, ".n\(NamePattern.anything)\t\(variable)", scope)
      }
    }
    for owner in owners.map({ sources[$0] }) {
      let home = atlas.home(of: owner)
      if home != .all { grant(.own, name(owner), home) }
      grant(isRepeatable && npcs == nil ? .initialise : kind, ".n\(name(owner))\t\(variable)", scope)
    }
  }

  /// Commands whose effect becomes a shared value or a record, or that start more code.
  private mutating func addState(_ command: String, _ arguments: [[String]], on scope: PermitScope) {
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
          visit(target, .label(label), on: atlas.home(of: target) == .all ? scope : atlas.home(of: target))
        }
      }
    case "initnpctimer", "startnpctimer":
      for pattern in first {
        let targets: [Int]? = atlas.npcs(like: pattern)
        if targets == nil { grant(.write, "timer\t" + pattern, scope) }
        for target in targets ?? [] { addTimer(of: target, isAttached: arguments.last == ["1"], on: scope) }
      }
    default: break
    }
  }

  /// A timer with a player follows that player to every shard, under the name `NPC::OnTimer`.
  private mutating func addTimer(of npc: Int, isAttached: Bool, on scope: PermitScope) {
    if scripts.npcs[npc].map == nil { grant(.write, "timer\t" + name(npc), scope) }
    guard isAttached, !labels(of: npc, like: "ontimer" + NamePattern.anything).isEmpty else { return }
    visit(npc, .timers, on: .all)
    let owners =
      [name(npc)] + (atlas.home(of: npc) == .all && scripts.npcs[npc].map != nil ? [Permit.generatedNPC] : [])
    let isHarmless = isHarmless(.timers, of: npc)
    for owner in owners { grant(.timer, owner + "::ontimer", isHarmless ? .all : scope) }
  }

  private mutating func visitAll(of npc: Int, on scope: PermitScope) {
    if readBody(of: npc) != nil { visit(npc, .play(isFloating: false), on: scope) }
  }

  /// An operand for which the extension copies an NPC of another shard.
  private mutating func addGuest(
    _ value: String, _ row: CommandTable.Row, _ arguments: [[String]], on scope: PermitScope, isOwn: Bool = false
  ) {
    var place = row.name == "addtimer" || row.name == "bindatcmd" ? .all : scope
    for name in PermitCommands.spawnMaps(of: row.name, arguments) { place = place.union(atlas.homes(ofMapsLike: name)) }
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
      visit(target, .label(label), on: place)
    }
    var events = value.hasPrefix(NamePattern.local) ? [] : [value]
    if events.isEmpty || isOwn {
      events.append(Permit.generatedNPC + "::" + (value.cut(at: "::")?.after ?? NamePattern.anything))
    }
    switch row.name {
    case "bindatcmd": break
    case "addtimer":
      let isHarmless =
        !handlers.isEmpty && handlers.allSatisfy { self.isHarmless(.label($0.label), of: $0.npc) }
      for event in events { grant(.timer, event, isHarmless ? .all : scope) }
    case "doevent":
      // The event waits for its script, and becomes a timer if that script warps.
      guard !handlers.isEmpty, handlers.allSatisfy({ mayBeQueued($0.label, of: $0.npc) }) else { return }
      for event in events { grant(.timer, event, scope) }
    default:
      for event in events { grant(.event, event, place) }
      // Without a player, the copy passes the event to the original, under any label of that place.
      for (target, label) in handlers where ![place, .all].contains(atlas.home(of: target)) {
        let aliases: [String] = readBody(of: target).flatMap { progress.labelIndexes[$0]?.aliases(of: label) } ?? []
        grant(.call, "donpcevent", place, [[""], aliases.map { name(target) + "::" + $0 }])
      }
    }
  }
}
