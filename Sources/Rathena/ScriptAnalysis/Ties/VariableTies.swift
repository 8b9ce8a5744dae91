import WorldData

/// Finds the variables through which scripts on different maps communicate.
struct VariableTies {
  private struct Name: Hashable {
    let text: String
    let body: Int?
  }

  /// The extension copies each write to all shards. Only updates that depend on the old value can then be lost.
  private let areShared: Bool
  private var users: [Name: [(reference: References.Reference, isWrite: Bool)]] = [:]

  init(areShared: Bool) { self.areShared = areShared }

  mutating func add(_ reference: References.Reference, name: String, body: Int?, isWrite: Bool) {
    users[Name(text: name, body: body), default: []].append((reference, isWrite))
  }

  /// One tie for each variable and each file that uses it.
  func ties(_ sites: ScriptSites) -> [Tie] {
    var ties: [Tie] = []
    var index = NameIndex(users.keys.filter { $0.body == nil }.map(\.text))
    for (name, accesses) in users {
      let isExact = NamePattern.isExact(name.text)
      let aliases = isExact || name.body != nil ? [] : index.names(like: name.text) ?? []
      var (own, all) = (accesses, accesses + aliases.flatMap { users[Name(text: $0, body: nil)] ?? [] })
      if areShared {
        let readers = Set(all.filter { !$0.isWrite && $0.reference.trigger != .startup }.map(\.reference.npc))
        own.removeAll { !$0.isWrite || $0.reference.trigger == .startup }
        all.removeAll { !$0.isWrite || $0.reference.trigger == .startup }
        guard all.contains(where: { readers.contains($0.reference.npc) }) else { continue }
      }
      let writers = all.filter(\.isWrite).map(\.reference)
      // Every map-server sets such a constant for itself. A global without a visible writer may have a hidden one.
      let isConstant = writers.allSatisfy { $0.trigger == .startup && (name.body != nil || sites.isFloating($0.npc)) }
      if isConstant, name.body != nil || !writers.isEmpty { continue }
      let maps = sites.hosting(all.reduce(into: []) { $0.formUnion(sites.maps(of: $1.reference.npc)) })
      func add(_ kind: Tie.Kind, _ maps: Set<MapName>, where counts: (References.Reference) -> Bool) {
        let places = own.map(\.reference).filter(counts).map { ($0.place.file, $0.place.line) }
        ties += Dictionary(places, uniquingKeysWith: min).map {
          Tie(kind: kind, subject: NamePattern.shown(name.text), place: Place(file: $0, line: $1), maps: maps)
        }
      }
      if maps.count > 1 { add(name.body != nil ? .npcVariable : isExact ? .variable : .computed, maps) { _ in true } }
      add(.serverWide, [], where: sites.runsAnywhere)
      if name.body == nil, !areShared {
        add(.computed, []) { $0.trigger != .startup && !sites.runsAnywhere($0) && sites.maps(of: $0.npc).isEmpty }
      }
    }
    return ties
  }
}
