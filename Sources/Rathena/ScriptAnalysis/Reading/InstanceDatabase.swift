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

  package init(isRenewal: Bool, read: TreeReader) throws(ScriptFailure) {
    let fields = ["Name", "Enter", "AdditionalMaps"]
    for item in try YAMLDatabase("db/instance_db.yml", fields: fields, isRenewal: isRenewal, read: read).items {
      for entry in item.entries { take(entry, of: item.id, in: item.file) }
    }
  }

  /// The maps that a map-server needs to create every instance, sorted.
  package var maps: [MapName] { named.sorted() }

  package var names: [String] { mapsByName.keys.sorted() }

  var mapsByName: [String: Set<MapName>] {
    Dictionary(instances.values.map { ($0.name, $0.additional.union($0.entrance.map { [$0] } ?? [])) }) { $0.union($1) }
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
