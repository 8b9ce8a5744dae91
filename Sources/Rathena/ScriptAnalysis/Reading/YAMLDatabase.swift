/// One of rAthena's YAML databases with its imports, in the order in which a map-server reads them.
struct YAMLDatabase {
  struct Item {
    let id: String
    let file: String
    let entries: ArraySlice<YAMLOutline.Entry>
  }

  /// Since the last file that clears the database. A later item with the same id changes the earlier one.
  private(set) var items: [Item] = []
  private var source: ScriptSource = ScriptSource()
  private let fields: [String]
  private let cache: AnalysisCache

  /// - Parameter fields: the keys of an item that are needed, besides its `id`.
  init(
    _ path: String, id: String = "Id", fields: [String], isRenewal: Bool, cache: AnalysisCache = AnalysisCache(),
    read: TreeReader
  ) throws(ScriptFailure) {
    self.fields = [id] + fields
    self.cache = cache
    try include(path, mode: isRenewal ? "Renewal" : "Prerenewal", depth: 0, read)
  }

  private static func isNeeded(_ path: [String], _ fields: [String]) -> Bool {
    path.count < 3 || path[0] != "Body" || fields.contains(path[2])
  }

  private mutating func include(_ path: String, mode: String, depth: Int, _ read: TreeReader) throws(ScriptFailure) {
    let wanted: [String] = fields
    let names = [UInt8](wanted.joined(separator: " ").utf8)
    let outline = try source.analysis("outline", of: path, context: names, depth: depth, cache: cache, read: read) {
      (bytes: [UInt8]) -> [YAMLOutline.Entry] in
      YAMLOutline(bytes).entries.filter { YAMLDatabase.isNeeded($0.path, wanted) }
    }
    let entries: [YAMLOutline.Entry] = outline?.value ?? []
    func sequence(_ path: [String]) -> [ArraySlice<YAMLOutline.Entry>] {
      entries.filter { $0.path.starts(with: path + ["-"]) }.split { $0.path.count == path.count + 1 }
    }
    if entries.contains(where: { $0.path == ["Header", "Clear"] && $0.value.lowercased() == "true" }) { items = [] }
    for item in sequence(["Body"]) {
      guard let id = item.first(where: { $0.path == ["Body", "-", fields[0]] })?.value else { continue }
      items.append(Item(id: id, file: path, entries: item))
    }
    for item in sequence(["Footer", "Imports"]) {
      func value(_ key: String) -> String? { item.first { $0.path.last == key }?.value }
      guard let file = value("Path"), value("Mode") ?? mode == mode else { continue }
      try include(file, mode: mode, depth: depth + 1, read)
    }
  }
}
