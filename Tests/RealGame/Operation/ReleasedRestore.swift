import Control
import Glibc
import MeshLab

/// Restores a backup of the previous release, whose map-server has that release's extension.
final class ReleasedRestore {
  static var plan: GamePlan {
    GamePlan(hosts: [], shards: ShardLayout.towns, contents: [Earners.content], startsReleased: true, hasSingle: false)
  }

  private let game: Game
  private let earners: Earners
  private var mesh: Mesh { game.mesh }
  private var program: String { mesh.rathena.tree.root + "/map-server" }

  init(_ game: Game) throws {
    self.game = game
    earners = try Earners(game.meshed, places: [.prontera, .geffen])
  }

  func play() throws {
    try earners.earn()
    try audit()
    let backup: BackupReply = try mesh.home.control(json: ["backup", mesh.home.machine.folder + "/../backups"])
    let old: [UInt8] = Files.bytes(program)
    try mesh.home.restart(with: game.options.release)
    game.test("no-compiler", tolerating: KnownLine.lostLinks) {
      try withoutCompiler { try mesh.restore(backup.path) }
      try mesh.settle()
      guard Files.bytes(program) == old else { throw LabError("the game runs with another map-server") }
      try game.meshed.reconnect()
      try game.meshed.awaitAnswers()
      try audit()
    }
    game.test("rebuild", tolerating: KnownLine.lostLinks) {
      try mesh.restore(backup.path)
      try mesh.settle()
      guard try Files.bytes("/proc/\(mesh.mapServer(of: "prontera"))/exe") != old else {
        throw LabError("the game still runs with the backup's map-server")
      }
      try earners.earn()
      try audit()
    }
  }

  private func audit() throws {
    let problems: [String] = try earners.audit()
    guard problems.isEmpty else { throw LabError(problems.joined(separator: "; ")) }
  }

  private func withoutCompiler(_ body: () throws -> Void) throws {
    let folder: String = mesh.home.machine.folder + "/../no-compiler"
    try Files.makeFolder(folder)
    for name in ["make", "cmake", "cc", "c++", "gcc", "g++", "clang++"] { symlink("/bin/false", "\(folder)/\(name)") }
    let path: String = getenv("PATH").map { String(cString: $0) } ?? ""
    setenv("PATH", "\(folder):\(path)", 1)
    defer { setenv("PATH", path, 1) }
    try body()
  }
}
