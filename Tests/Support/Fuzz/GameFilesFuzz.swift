import GameFiles
import Hashing
import Wire

/// Releases, the messages that fetch them, scripts and databases to reload, and a map-server's output.
enum GameFilesFuzz {
  static var seeds: [[UInt8]] {
    let address = Digest(ofFile: [])
    var release = Release(
      network: NetworkID(rawValue: 1), version: 2, rules: address,
      files: ["db/mob_db.yml", "map-server", "npc/a.txt"].map { Release.File(path: $0, size: 3, address: address) })
    release.reloads = ["db/mob_db.yml", "npc/a.txt"]
    let messages: [FileMessage] = [
      .progress(FileProgress(receives: true)), .wantRelease(number: 1, world: 2, rules: address),
      .wantPieces(number: 2, [FilePiece(address: address, offset: 5, count: 9)]), .release(number: 3, address, size: 4),
      .pieces(number: 4, [1, 2]), .missing(number: 5),
    ]
    let output = "[Error]: \nscript error on npc/a.txt line 3\n  x\n[Error]: Occurred in file 'db/a.yml' on line 2.\n"
    let script = "/* a */ geffen,1,1,4\tscript\tA\t1,{ // b\nOnInit: monster \"payon\\\"\"; }\n"
    let database = "Body:\n  - Id: 1002\n    AegisName: \"A\"\n# - Id: 3\n  - {Id: 4}\npk_mode: 1\nimport: a\n"
    let texts: [[UInt8]] = [output, script, database].map { Array($0.utf8) }
    return [release.body] + texts + messages.map(\.bytes)
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let input = [UInt8](bytes)
    if let release = try? Release(body: bytes) {
      precondition(release.body.withUnsafeBytes { try? Release(body: $0) } == release)
      for file in release.files {
        let names = file.path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        precondition(names.allSatisfy { !$0.isEmpty && $0.first != UInt8(ascii: ".") })
      }
    }
    if let message = FileMessage(input) { precondition(FileMessage(message.bytes) == message) }
    keep(ScriptReload.obstacle(in: input) ?? "")
    for path in ["db/mob_db.yml", "conf/battle/drops.conf"] {
      keep(ReloadableDatabase.obstacle(in: path, from: input, to: [], read: { _ in nil }) ?? "")
      precondition(ReloadableDatabase.obstacle(in: path, from: input, to: input, read: { _ in nil }) == nil)
    }
    var unloaded = UnloadedFiles()
    keep(unloaded.paths(in: bytes).count + unloaded.paths(in: bytes).count)
    for error in LoadError.all(in: input) { keep(error.place ?? error.lines.joined()) }
  }
}
