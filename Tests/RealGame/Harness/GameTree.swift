import MeshLab

/// A machine's copy of the given rAthena tree.
struct GameTree {
  enum Sources {
    /// Only the programs are needed.
    case none
    /// A copy, in which `setup` builds the extension.
    case copied
    /// The extension is installed and built already.
    case built(BuildCache)
  }

  static let scriptPath: String = "npc/added.txt"

  /// Scenes use these beside other things, and trees before 2025 may lack them. Each comes with a substitute's code.
  private static let newerCommands: KeyValuePairs<String, String> = [
    "setdialogalign": "return 0;", "permission_add": "return 0;", "permission_remove": "return 0;",
    "permission_check": "return 0;",
    "mapname2id": #"monster getarg(0), 0, 0, "Probe", 1002, 1; .@probe = $@mobid[0]; getunitdata .@probe, .@data; "#
      + "unitkill .@probe; return .@data[UMOB_MAPID];",
  ]

  let root: String
  /// A script function for each of `newerCommands` that the tree lacks.
  private let standIns: String

  init(copying tree: String, sources: Sources, to root: String) throws {
    self.root = root
    try Files.makeFolder(root + "/log")
    let listed = try Command.run(
      ["grep", "-aow"] + GameTree.newerCommands.flatMap { ["-e", $0.key] } + [tree + "/src/map/script.cpp"],
      folder: root + "/log"
    ).output
    standIns = GameTree.newerCommands.filter { !listed.contains($0.key) }
      .map { "function\tscript\t\($0.key)\t{ \($0.value) }\n" }.joined()
    let parts = Files.names(in: tree).filter {
      !$0.hasPrefix(".") && !(BuildCache.sources + ["log", "doc"]).contains($0)
    }
    try copy(parts, from: tree)
    switch sources {
    case .none: break
    case .copied:
      try copy(BuildCache.sources, from: tree)
      try relocateCMakeBuilds()
    case .built(let cache):
      try copy(["map-server"], from: cache.folder)
      try Command.demand(["ln", "-s"] + BuildCache.sources.map { "\(cache.folder)/\($0)" } + [root], folder: root)
    }
  }

  private func copy(_ names: [String], from tree: String) throws {
    try Command.demand(
      ["cp", "-RH", "--preserve=mode,timestamps"] + names.map { "\(tree)/\($0)" } + [root], folder: root)
  }

  /// CMake's files have absolute paths, so a build in the copy would run in the given tree. Their times stay.
  private func relocateCMakeBuilds() throws {
    let script = #"""
      for cache in CMakeCache.txt */CMakeCache.txt; do
        [ -f "$cache" ] || continue
        old=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$cache")
        grep -rlIFZ -e "${old:?}" "$(dirname "$cache")" | while read -rd '' file; do
          text=$(<"$file") time=$(stat -c %y "$file")
          printf '%s\n' "${text//"$old"/"$PWD"}" >"$file"
          touch -d "$time" "$file"
        done
      done
      """#
    try Command.demand(["env", "-C", root, "LC_ALL=C", "bash", "-ec", script], folder: root)
  }

  /// Only servers that start later read the change.
  func append(_ text: String, to path: String) throws { try Files.append(text, to: "\(root)/\(path)") }
  func replace(_ path: String, with text: String) throws { try Files.replace("\(root)/\(path)", with: text) }
  func text(of path: String) -> String { Files.text("\(root)/\(path)") }

  /// Adds what scenes need, through the files that an operator would use.
  func add(_ contents: [SceneContent]) throws {
    try replaceAddedScript(with: SceneContent.script(of: contents))
    try append("\nnpc: \(GameTree.scriptPath)\n", to: "conf/import/map_conf.txt")
    try addEntries(contents.flatMap(\.items), to: "db/import/item_db.yml")
    try addEntries(contents.flatMap(\.monsters), to: "db/import/mob_db.yml")
    for content in contents {
      for (path, entries) in content.entries { try addEntries(entries, to: path) }
      for (path, text) in content.files { try append(text, to: path) }
    }
  }

  func replaceAddedScript(with text: String) throws { try replace(GameTree.scriptPath, with: standIns + text + "\n") }

  /// Keeps the lines that an awk program prints. A tree may lack the file.
  func filter(_ path: String, through program: String) throws {
    guard Files.exists("\(root)/\(path)") else { return }
    let script = #"awk "$1" "$2" >"$2.new" && mv "$2.new" "$2""#
    try Command.demand(["sh", "-c", script, "sh", program, "\(root)/\(path)"], folder: root)
  }

  /// Puts the entries at the start of the body, because a footer may follow it.
  private func addEntries(_ entries: [String], to path: String) throws {
    guard !entries.isEmpty else { return }
    let added = Array(("\n" + entries.map { "  - \($0)\n" }.joined()).utf8)
    var bytes = Files.bytes("\(root)/\(path)")
    if let body = bytes.firstRange(of: "\nBody:".utf8) {
      bytes.insert(contentsOf: added, at: body.upperBound)
    } else {
      bytes += Array("\nBody:".utf8) + added
    }
    try Files.replace("\(root)/\(path)", with: bytes)
  }
}
