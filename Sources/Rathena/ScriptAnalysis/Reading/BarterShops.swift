package import WorldData

/// The barter shops of `npc/barters.yml` and its imports that stand on a map.
package struct BarterShops {
  package private(set) var maps: [String: MapName] = [:]

  package init() {}

  package init(isRenewal: Bool, cache: AnalysisCache = AnalysisCache(), read: TreeReader) throws(ScriptFailure) {
    let shops = try YAMLDatabase(
      "npc/barters.yml", id: "Name", fields: ["Map"], isRenewal: isRenewal, cache: cache, read: read)
    for shop in shops.items {
      for entry in shop.entries where entry.path == ["Body", "-", "Map"] { maps[shop.id] = MapName(entry.value) }
    }
  }
}
