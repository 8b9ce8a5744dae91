package import WorldData

/// The instances of `db/instance_db.yml` and its imports. A later entry with the same id changes the earlier one.
package struct InstanceDatabase {
  private struct Instance {
    var name: String = ""
    var entrance: MapName?
    var additional: Set<MapName> = []
  }

  /// Entries that the analysis cannot use.
  package private(set) var notes: [ScriptNote] = []
  private var instances: [String: Instance] = [:]
  /// A map-server rejects an entry that names a map it has not loaded, even if a later entry replaces that map.
  private var named: Set<MapName> = []
  private var source: ScriptSource = ScriptSource()

  package init(isRenewal: Bool, read: TreeReader) throws(ScriptFailure) {
    try include("db/instance_db.yml", mode: isRenewal ? "Renewal" : "Prerenewal", depth: 0, read)
  }

  /// The maps that a map-server needs to create every instance, sorted.
  package var maps: [MapName] { named.sorted() }

  package var names: [String] { mapsByName.keys.sorted() }

  var mapsByName: [String: Set<MapName>] {
    Dictionary(instances.values.map { ($0.name, $0.additional.union($0.entrance.map { [$0] } ?? [])) }) { $0.union($1) }
  }

  private mutating func include(_ path: String, mode: String, depth: Int, _ read: TreeReader) throws(ScriptFailure) {
    guard let bytes = try source.bytes(of: path, depth: depth, read) else { return }
    let entries = YAMLOutline(bytes).entries
    func items(_ path: [String]) -> [ArraySlice<YAMLOutline.Entry>] {
      entries.filter { $0.path.starts(with: path + ["-"]) }.split { $0.path.count == path.count + 1 }
    }
    if entries.contains(where: { $0.path == ["Header", "Clear"] && $0.value.lowercased() == "true" }) {
      (instances, named) = ([:], [])
    }
    for item in items(["Body"]) {
      guard let id = item.first(where: { $0.path == ["Body", "-", "Id"] })?.value else { continue }
      for entry in item { take(entry, of: id, in: path) }
    }
    for item in items(["Footer", "Imports"]) {
      func value(_ key: String) -> String? { item.first { $0.path.last == key }?.value }
      guard let file = value("Path"), value("Mode") ?? mode == mode else { continue }
      try include(file, mode: mode, depth: depth + 1, read)
    }
  }

  private mutating func take(_ entry: YAMLOutline.Entry, of id: String, in file: String) {
    let keys = Array(entry.path.dropFirst(2))
    if keys == ["Name"] { instances[id, default: Instance()].name = entry.value }
    let isEntrance = keys == ["Enter", "Map"]
    guard isEntrance || keys.count == 2 && keys[0] == "AdditionalMaps" else { return }
    let text = isEntrance ? entry.value : keys[1]
    guard let map = MapName(text.before(".gat")) else {
      return notes.append(ScriptNote(place: Place(file: file, line: entry.line), text: "`\(text)` is not a map name"))
    }
    named.insert(map)
    if isEntrance {
      instances[id, default: Instance()].entrance = map
    } else if entry.value.lowercased() == "false" {
      instances[id]?.additional.remove(map)
    } else {
      instances[id, default: Instance()].additional.insert(map)
    }
  }
}
