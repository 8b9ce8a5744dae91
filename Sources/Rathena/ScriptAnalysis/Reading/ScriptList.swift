import WorldData

/// The script files that a map-server loads at its start, in its order.
struct ScriptList {
  private(set) var files: [(path: String, listed: Place)] = []
  private(set) var notes: [ScriptNote] = []
  /// The index in `files` of each script that no `delnpc` has removed.
  private var indices: [String: Int] = [:]
  private var source: ScriptSource = ScriptSource()

  init(lists: [String], read: TreeReader) throws(ScriptFailure) {
    for path in ["conf/map_athena.conf"] + lists {
      try include(path, from: nil, depth: 0, read)
    }
    files = indices.values.sorted().map { files[$0] }
  }

  private mutating func include(_ path: String, from: Place?, depth: Int, _ read: TreeReader) throws(ScriptFailure) {
    guard let bytes = try source.bytes(of: path, depth: depth, read) else {
      if let from { notes.append(ScriptNote(place: from, text: "\(path) is missing")) }
      return
    }
    for (index, line) in bytes.textLines.enumerated() {
      guard let (key, rest) = line.before("//").cut(at: ":") else { continue }
      let value = rest.trimmed.before("\t").before("\r").trimmed
      let place = Place(file: path, line: index + 1)
      switch (key.lowercased(), value.lowercased()) {
      case (_, ""): break
      case ("npc", "clear"), ("delnpc", "all"): indices = [:]
      case ("npc", _) where indices[value] == nil:
        indices[value] = files.count
        files.append((value, place))
      case ("delnpc", _): indices[value] = nil
      case ("import", _): try include(value, from: place, depth: depth + 1, read)
      default: break
      }
    }
  }
}
