import Control
import Foundation
import GameFiles
import Hashing
import RathenaTree
import Wire
import WorldData

/// One machine's tree and store in a temporary folder.
final class Site {
  static let network = NetworkID(rawValue: 7)
  let folder = FileManager.default.temporaryDirectory.path + "/game-files-\(UUID())"
  let store: ReleaseStore
  var root: String { folder + "/rathena" }

  init(_ files: [String: String]) throws {
    store = ReleaseStore(dataFolder: folder, network: Site.network) { $0 == 1 && $1 == Site.sign($2) }
    for (path, text) in files { try write(path, text) }
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  static func home() throws -> Site {
    try Site([
      "map-server": "#!/bin/sh\n",
      "conf/map_athena.conf": "passwd: link-secret\nenable_spy: yes\nnpc: npc/a.txt\n",
      "conf/inter_athena.conf": "map_server_pw: sql-secret\nimport: conf/import/inter_conf.txt\n",
      "conf/import/inter_conf.txt": "log_db_pw: log-secret\n", "conf/import/char_conf.txt": "passwd: char-secret\n",
      "conf/battle_athena.conf": "base_exp_rate: 100\ndiscord_webhook: hook-secret\n",
      "sql-files/main.sql": "CREATE TABLE a (b INT);\nINSERT INTO `login` VALUES\n('s1', 'row-secret');\r\nDO 1;\n",
      "npc/a.txt": "mes \"one\";\n", "npc/empty.txt": "",
      "db/large.yml": String(repeating: "- Id: 501\n", count: 40_000),
    ])
  }

  static func host() throws -> Site {
    try Site(["conf/map_athena.conf": "", "conf/inter_athena.conf": "map_server_pw: own\n"])
  }

  /// A hash stands in for the operator's key.
  static func sign(_ body: UnsafeRawBufferPointer) -> Signature {
    Signature { output in Digest(of: body).withBytes { output.copyBytes(from: Array($0) + Array($0)) } }
  }

  func write(_ path: String, _ text: String) throws {
    let url = URL(filePath: "\(root)/\(path)")
    try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: url)
  }

  func text(_ path: String) -> String? { try? String(contentsOfFile: "\(root)/\(path)", encoding: .utf8) }

  func installer(program: Bool = true) -> ReleaseInstaller {
    ReleaseInstaller(store, root: root, interConfiguration: "", includesProgram: program)
  }

  private var last: (release: Release, rules: TreeListing)?
  private(set) var facts: [String: [String]] = [:]

  /// By default, the program counts as unchanged for a while.
  func deploy(now: UInt64 = UInt64.max) throws -> Release {
    let memo = FileMemo(entries: facts, now: now)
    let export = try RuleExport(of: root, interConfiguration: "")
    let draft = try ReleaseDraft(export, of: root, after: last?.release, in: store, memo: memo)
    facts = memo.entries
    let release = try draft.store(
      in: store, network: Site.network, version: (last?.release.version ?? 0) + 1, after: last?.release,
      changes: last.map { draft.rules.differences(from: $0.rules, limit: .max) } ?? [])
    try store.add(SignedRelease(release, keyID: 1, sign: Site.sign))
    last = (release, draft.rules)
    return release
  }

  /// Returns the number of file bytes that were downloaded.
  @discardableResult
  func fetch(
    _ release: Release, from home: Site, program: Bool = true, alter: (FileMessage) -> FileMessage = { $0 }
  ) throws -> Int {
    var fetch = ReleaseFetch(world: release.version, rules: release.rules, for: installer(program: program))
    let source = ReleaseSource(home.store)
    try fetch.resume()
    while fetch.complete == nil {
      let answer = FileMessage(fetch.question(number: 1).bytes).flatMap(source.answer).flatMap { FileMessage($0.bytes) }
      try fetch.take(alter(answer ?? .missing(number: 1)))
    }
    return fetch.progress.fetched
  }

  func rules() throws -> Digest { try TreeFiles.rules(of: root).digest }
}
