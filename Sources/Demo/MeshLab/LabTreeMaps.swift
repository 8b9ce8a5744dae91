import Control
import RathenaTree
import WorldData

/// The maps that a tree lists, and that are in its map index and in a map cache.
struct LabTreeMaps {
  let names: [MapName]
  /// In the order in which they are searched.
  let cachePaths: [String]
  let search: MapCacheSearch

  init(of root: String) throws {
    let files = TreeFolder(root: root, sizeLimit: MapCache.sizeLimit)
    var caches: [(path: String, cache: MapCache)] = []
    for path in TreeFiles.mapCaches(root, isRenewal: RenewalMode.isRenewal(root)) {
      guard case .found(let bytes) = files.read(path) else { continue }
      do throws(MapCacheError) {
        caches.append((path, try MapCache(bytes)))
      } catch {
        throw LabError("\(path) is no map cache: \(error.cause)")
      }
    }
    guard !caches.isEmpty else { throw LabError("\(root) has no readable db/map_cache.dat") }
    let search = MapCacheSearch(caches.map(\.cache))
    let index = try MapIndex(of: root)
    let list = try MapList(file: "conf/map_athena.conf", read: { files.read($0) })
    names = list.entries.map(\.name).filter { search[$0] != nil && index.has($0.text) }
    cachePaths = caches.map(\.path)
    self.search = search
  }
}
