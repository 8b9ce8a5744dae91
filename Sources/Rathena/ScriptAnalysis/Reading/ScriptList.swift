import WorldData

/// The script files that a map-server loads at its start, in its order.
struct ScriptList {
  private(set) var files: [(path: String, listed: Place)] = []
  private(set) var notes: [ScriptNote] = []
  private var paths: Set<String> = []
  private var source: ScriptSource = ScriptSource()

  init(lists: [String], read: TreeReader) throws(ScriptFailure) {
    for path in ["conf/map_athena.conf"] + lists {
      try include(path, from: nil, depth: 0, read)
    }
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
      case ("npc", "clear"), ("delnpc", "all"): (files, paths) = ([], [])
      case ("npc", _): if paths.insert(value).inserted { files.append((value, place)) }
      case ("delnpc", _): if paths.remove(value) != nil { files.removeAll { $0.path == value } }
      case ("import", _): try include(value, from: place, depth: depth + 1, read)
      default: break
      }
    }
  }
}
