import Configuration
import Control
import EventLoop
import Glibc
import MeshLab
import MeshNode
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import SecureChannel
import Testing
import Wire
import WorldData

/// A supervisor on a loop, with a small rAthena tree whose map-server is a script.
final class SupervisorBench: LoopClient, SupervisorClient {
  /// No test waits longer for anything.
  private static let hangLimit: UInt64 = 30_000_000_000
  private static let hangRoom: UInt8 = 1
  /// Says what it is told, crashes when the file `crash` is there, and ends well when asked.
  static let program = """
    #!/bin/sh
    echo $$ >pid
    echo "$@" >arguments
    if [ -e crash ]; then rm crash; echo '[Error]: out of wits' >&2; exit 3; fi
    trap 'echo saved; exit 0' TERM
    echo "[Status]: ready"
    while :; do sleep 0.02; done
    """

  let loop: Loop
  private let listener: Listener?
  let supervisor: Supervisor
  let folder: ScratchFolder
  var events: [SupervisorEvent] = []
  var builds: [String] = []
  var sandboxes: [SandboxStatus] = []
  var started: [MapServer] = []
  var exited: [(server: MapServer, restarts: Bool)] = []
  var trees: [WorldTree] = []
  private var condition: () -> Bool = { true }
  private var runs: UInt32 = 0
  private var isHanging = false

  /// - Parameters:
  ///   - rathena: another tree than that in the folder.
  ///   - charLinks: takes the connections of map-servers.
  ///   - isOperators: the machine is the operator's own.
  init(
    _ folder: ScratchFolder, rathena: String? = nil, charLinks: (any ListenerClient)? = nil, isOperators: Bool = false,
    launcher: String? = nil, sandbox: SandboxPolicy = .wanted
  ) throws {
    self.folder = folder
    let loop = try Loop()
    self.loop = loop
    listener = try charLinks.map { try loop.listen(on: .loopback(port: 0), limit: 4, client: $0) }
    var settings = Settings()
    settings.supervisor.rathenaDirectory = rathena ?? folder.path + "/ra"
    // A volunteer would start nothing on a kernel without Landlock.
    settings.supervisor.sandbox = SandboxBench.kernelVersion == 0 && !isOperators ? .off : sandbox
    // Benches run in parallel, and one occupies its port. Map-servers begin 10,002 above the first port of the range.
    let firstPort = try Lab.freePorts(1)[0] - 10_002
    settings.network.ports = PortRange(first: firstPort, last: firstPort + 99)
    // The script leaves its notes in the tree.
    settings.supervisor.sandboxWritable = [folder.path + "/ra"]
    let entropy = SeededEntropy(seed: 1)
    supervisor = try #require(
      try Supervisor(
        loop, settings, dataFolder: folder.path, charLinkPort: listener?.local?.port ?? 6_121,
        isOperators: isOperators, entropy: entropy,
        sandbox: MapServerSandbox(settings, isOperators: isOperators, launcher: launcher)))
    supervisor.client = self
  }

  /// Ends everything, and checks that nothing is left.
  func close() throws {
    var isDone = false
    supervisor.stopAll {
      isDone = true
      self.wake()
    }
    run { isDone }
    listener?.close()
    try loop.close()
  }

  static func makeTree(in folder: ScratchFolder) throws {
    folder.write("ra/map-server", program, mode: 0o755)
    folder.write("ra/conf/map_athena.conf", "map_port: 5121\nmap: prontera\n")
    folder.write("ra/conf/inter_athena.conf", "vending_items_table: vending_items\n")
    folder.write("ra/npc/a.txt", "a\n")
    let size = try #require(MapSize(width: 10, height: 10))
    let object = try [UInt8](repeating: 0, count: size.cells).withUnsafeBytes { try MapObject(size: size, cells: $0) }
    let maps = ["prontera", "geffen"].compactMap { MapName($0) }.map { (name: $0, object: object) }
    folder.write("ra/db/map_cache.dat", MapCache.bytes(of: maps))
  }

  static func wish(
    _ shard: UInt64 = 1, maps: [String] = ["prontera"], isOwner: Bool = true, isHeld: Bool = false
  ) -> MapServerWish {
    MapServerWish(
      shard: ShardID(rawValue: shard), name: "shard-\(shard)", maps: maps, isOwner: isOwner, isHeld: isHeld)
  }

  /// Runs the loop until something is true.
  func run(_ place: SourceLocation = #_sourceLocation, until condition: @escaping () -> Bool) {
    if condition() { return }
    runs += 1
    self.condition = condition
    isHanging = false
    let timer = Wire.Timer(room: SupervisorBench.hangRoom, kind: 0, token: runs)
    loop.schedule(Deadline(at: loop.now.monotonic + SupervisorBench.hangLimit, timer: timer))
    loop.run(self)
    #expect(!isHanging, "waited in vain; events: \(events.map(\.sentence))", sourceLocation: place)
  }

  /// The first 2af8 of the process that was started last, by what its configuration says.
  func login(password: String? = nil) -> [UInt8] {
    var values: [Substring: String] = [:]
    let name = started.last.map { "shard-\($0.shard.rawValue)" } ?? ""
    for line in text("map-servers/\(name)/map.conf").split(separator: "\n") {
      let parts = line.split(separator: ":", maxSplits: 1)
      if parts.count == 2 { values[parts[0]] = String(parts[1].dropFirst()) }
    }
    func field(_ text: String?) -> [UInt8] {
      let bytes = Array((text ?? "").utf8.prefix(24))
      return bytes + [UInt8](repeating: 0, count: 24 - bytes.count)
    }
    let port = values["map_port"].flatMap { UInt16($0) } ?? 0
    return [0xf8, 0x2a] + field(values["userid"]) + field(password ?? values["passwd"])
      + [0, 0, 0, 0, 127, 0, 0, 1, UInt8(port >> 8), UInt8(port & 0xff)]
  }

  func identify(_ login: [UInt8]) -> MapServer? { login.withUnsafeBytes { supervisor.identify($0) } }

  func text(_ name: String) -> String { String(decoding: folder.read(name) ?? [], as: UTF8.self) }

  /// The letter of the process in /proc; T: stopped by a signal.
  func processState() -> Character? {
    guard let pid = Int32(text("ra/pid").filter(\.isNumber)), let file = fopen("/proc/\(pid)/stat", "r") else {
      return nil
    }
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 512)
    guard fgets(&line, 512, file) != nil else { return nil }
    let text = String(decoding: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    return text.split(separator: ")").last?.first { $0 != " " }
  }

  // MARK: Loop and supervisor

  func stalled(by: UInt64, now: Now) {}
  func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}

  func due(_ timer: Wire.Timer, at: UInt64, now: Now) {
    if timer.room == Supervisor.room { return supervisor.due(timer, now: now) }
    if timer.kind == 0, timer.token == runs {
      isHanging = true
      loop.stop()
    }
  }

  func turnEnded(now: Now) {
    guard condition() else { return }
    // Deadlines of runs that have ended are late.
    runs += 1
    loop.stop()
  }

  /// What closing handles tell comes behind the end of a turn; the next one would be a second away.
  func wake() {
    loop.schedule(Deadline(at: 0, timer: Wire.Timer(room: SupervisorBench.hangRoom, kind: 1)))
  }

  func mapServerStarted(_ server: MapServer) { started.append(server) }

  func mapServerExited(_ server: MapServer, restarts: Bool, hasCrashed: Bool) {
    exited.append((server, restarts))
    wake()
  }

  func mapServerShouldReload(_ shard: ShardID, _ request: ReloadRequest) {}
  func mapServerIsOutdated(_ server: MapServer) { supervisor.stop(server.shard) }
  func supervisorDid(_ event: SupervisorEvent) {
    if case .sandbox(let status) = event { return sandboxes.append(status) }
    if case .buildMeasured = event { builds.append(event.sentence) } else { events.append(event) }
  }
  func rathenaTreeRead(_ tree: WorldTree) { trees.append(tree) }
}
