import Configuration
import Control
import Hashing
import KeyStore
import RathenaTree
import WorldData

/// What a world is built from: map caches, the list of maps and, with an rAthena tree, the files that all hosts share.
struct WorldInputs {
  let caches: [(path: String, cache: MapCache)]
  let list: MapList
  let reading: TreeFiles.Reading?
  /// One for each wanted map that is too large, or may be.
  let sizeWarnings: [String]
  let ignoredLines: [String]

  var tree: WorldTree? { reading.map { WorldTree(files: $0) } }
  var search: MapCacheSearch { MapCacheSearch(caches.map(\.cache)) }

  /// - Parameters:
  ///   - caches: in rAthena's order; empty with a tree: those of the tree.
  ///   - maps: the list; `nil`: that of the tree, or else every map of the caches.
  ///   - cellLimit: MAX_MAP_SIZE of the tree, if it is known.
  init(
    caches: [String], rathena: String?, isRenewal: Bool, maps: String?, interConfiguration: String, cellLimit: Int?,
    memo: FileMemo, export: RuleExport?
  ) throws(Fault) {
    let paths = caches.isEmpty ? rathena.map { WorldInputs.cachePaths($0, isRenewal) } ?? [] : caches
    self.caches = try paths.map { path throws(Fault) in (path, try WorldInputs.cache(path, cellLimit)) }
    let first = maps ?? rathena.map { _ in "conf/map_athena.conf" }
    var ignored: [String] = []
    if let first {
      // What the list imports counts from rAthena's root, also when the list is somewhere else.
      var listed = try WorldInputs.list(first, root: maps == nil ? rathena : nil, imports: rathena, ignored: &ignored)
      sizeWarnings = WorldInputs.warnings(self.caches, wanted: Set(listed.entries.map(\.name)), cellLimit)
      if let rathena, maps == nil, caches.isEmpty {
        let (index, search) = (try MapIndex(of: rathena), MapCacheSearch(self.caches.map(\.cache)))
        listed.leaveOut("is not in the map index") { !index.has($0.text) }
        // The mesh's map-servers use the caches, so they would lack a map that plain rAthena loads from its archive.
        if !index.usesArchive {
          let oversized: Set<MapName> = Set(search.caches.flatMap { $0.oversized.map(\.name) })
          listed.leaveOut("is too large") { search[$0] == nil && oversized.contains($0) }
          listed.leaveOut("is in no map cache") { search[$0] == nil }
        }
      }
      list = listed
    } else {
      sizeWarnings = WorldInputs.warnings(self.caches, wanted: nil, cellLimit)
      list = MapList(names: MapCacheSearch(self.caches.map(\.cache)).names)
    }
    ignoredLines = ignored
    reading = try rathena.map { (root: String) throws(Fault) -> TreeFiles.Reading in
      if let known = try export?.currentReading() { return known }
      return try TreeFiles.read(root, interConfiguration: interConfiguration, memo: memo)
    }
  }

  /// - Parameter wanted: `nil` for all maps.
  private static func warnings(
    _ caches: [(path: String, cache: MapCache)], wanted: Set<MapName>?, _ cellLimit: Int?
  ) -> [String] {
    var lines: [String] = []
    var found: Set<MapName> = []
    func isSought(_ name: MapName) -> Bool { wanted?.contains(name) != false && !found.contains(name) }
    for (path, cache) in caches {
      for map in cache.oversized where isSought(map.name) {
        let cells = map.width * map.height
        let remedy =
          cells > MapSize.cellLimit
          ? "no map can have more than 1024 x 1024"
          : "raise MAX_MAP_SIZE in src/map/map.hpp to at least \(cells) and rebuild"
        lines.append("`\(map.name)` in \(path) has \(map.width) x \(map.height) cells and is skipped; \(remedy)")
      }
      for map in cache.entries where cellLimit == nil && map.size.isLarge && isSought(map.name) {
        lines.append("`\(map.name)` needs a MAX_MAP_SIZE of at least \(map.size.cells), and the build's is unknown")
      }
      found.formUnion(cache.entries.map(\.name))
    }
    return lines
  }

  /// A map-server goes on without a missing cache.
  private static func cachePaths(_ root: String, _ isRenewal: Bool) -> [String] {
    let paths = TreeFiles.mapCaches(root, isRenewal: isRenewal)
    let present = paths.filter(PrivateFile.exists)
    return present.isEmpty ? Array(paths.dropFirst()) : present
  }

  private static func cache(_ path: String, _ cellLimit: Int?) throws(Fault) -> MapCache {
    let bytes = try WorldFile.content(path, limit: MapCache.sizeLimit)
    do throws(MapCacheError) {
      return try MapCache(bytes, cellLimit: cellLimit ?? MapSize.cellLimit)
    } catch {
      throw Fault(.worldInput, ["reason": "\(path) is no map cache: \(error.cause)"], at: path)
    }
  }

  /// - Parameter root: of the tree whose own list this is, which is then read as rAthena reads it.
  static func list(
    _ file: String, root: String?, imports: String?, ignored: inout [String]
  ) throws(Fault) -> MapList {
    do throws(MapList.Failure) {
      var isFirst = true
      return try MapList(file: file) { path in
        let folder = isFirst ? root : imports
        isFirst = false
        let place = path.hasPrefix("/") ? path : folder.map { "\($0)/\(path)" } ?? path
        switch SystemFiles().read(place, limit: MapList.sizeLimit) {
        case .found(let facts, let bytes):
          guard facts.isRegular else { return .missing }
          guard bytes.count <= MapList.sizeLimit else { return .found(bytes) }
          guard let content = root == nil ? SavedText.normalized(bytes) : bytes else {
            return .failed(SavedText.damage)
          }
          ignored += IgnoredMapLines.warnings(for: content, file: path)
          return .found(content)
        case .missing: return .missing
        case .failed(let reason): return .failed(reason)
        }
      }
    } catch {
      throw error.fault
    }
  }
}

extension Console {
  /// Measures the build of a tree and prints its problems.
  func measureBuild(of root: String, measured: BuildReport? = nil) throws(Fault) -> BuildReport? {
    // A missing tree is reported when its files are read.
    guard PrivateFile.exists(root) else { return nil }
    let report = if let measured { measured } else { try BuildProbe(root: root).measure() }
    for problem in report.problems {
      say("\(problem.severity == .note ? "note" : "warning"): \(problem.sentence.printable(limit: 200))")
      for line in problem.explanation { say("  " + line.printable(limit: 300)) }
    }
    return report
  }
}

extension MapList.Place {
  var shown: String { "\(file):\(line)" }
}

extension MapList.Failure {
  var fault: Fault {
    switch self {
    case .unreadable(let file, let reason, let place):
      Fault(.worldInput, ["reason": "\(file) cannot be read: \(reason)"], at: place?.shown ?? file)
    case .tooDeep(let place):
      Fault(.worldInput, ["reason": "imports are nested more than \(MapList.depthLimit) deep"], at: place.shown)
    case .tooManyFiles(let place):
      Fault(.worldInput, ["reason": "more than \(MapList.fileLimit) files are imported"], at: place.shown)
    case .tooManyMaps(let place):
      Fault(.worldInput, ["reason": "more than \(MapList.entryLimit) maps are listed"], at: place.shown)
    case .tooLarge(let file): Fault(.worldInput, ["reason": "\(file) is too large for a list of maps"], at: file)
    }
  }
}

extension WorldBuilder.Failure {
  func fault(_ inputs: WorldInputs) -> Fault {
    switch self {
    case .noMaps: Fault(.worldInput, ["reason": "no maps are listed"])
    case .tooManyMaps(let count):
      Fault(.worldInput, ["reason": "\(count) maps are listed; a char-server can be told of \(World.mapLimit)"])
    case .missing(let entries, let total):
      Fault(
        .worldMapsMissing, ["count": "\(total)"],
        evidence: entries.map { "\($0.name)  (\($0.place.shown))" } + (total > entries.count ? ["…"] : []),
        notes: ["looked into: " + inputs.caches.map(\.path).joined(separator: ", ")])
    case .ungrouped(let names, let total):
      Fault(
        .worldInput, ["reason": "\(Plural.of(total, "map")) in no line of the shard file"],
        evidence: [names.map(\.text).joined(separator: " ") + (total > names.count ? " …" : "")],
        notes: ["A last line `auto 64` or `per-map` takes all maps that stand in no other line."])
    case .emptyShard(let name): Fault(.worldInput, ["reason": "shard `\(name)` has no map"])
    case .shardName(let name):
      Fault(.worldInput, ["reason": "map `\(name)` cannot be a shard of its own: its name begins with `@`"])
    case .cache(let index, let error):
      Fault(
        .worldInput, ["reason": "\(inputs.caches[index].path): \(error.cause)"], at: inputs.caches[index].path)
    }
  }
}
