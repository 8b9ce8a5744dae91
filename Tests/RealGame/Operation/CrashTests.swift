import Control
import Glibc
import MeshLab

/// A character or a script ends one map-server after the other, and the operator looks for the cause at home.
struct CrashTests {
  private static let path: String = "npc/bugs.txt"
  /// The processor traps on the smallest integer divided by -1.
  private static let script: String = """
    -\tscript\tLoadBug\t-1,{
    OnPCLoadMapEvent:
    \tif (load_bug == 1) .@x = (1 << 63) / -1;
    \tfreeloop(1);
    \twhile (load_bug == 2) .@i++;
    \tend;
    }
    -\tscript\tLoopBug\t-1,{
    OnStart:
    \tsleep 3000;
    \t.@x = (1 << 63) / -1;
    \tend;
    OnProbe:
    \t$@loop_bug = 1;
    \tend;
    }
    geffen\tmapflag\tloadevent

    """
  static let content: SceneContent = SceneContent(
    maps: ["prt_fild08"],
    verbs: [
      "loadbug": "load_bug = atoi(getarg(0));", "loopbug": #"donpcevent "LoopBug::OnStart";"#,
      "loopruns": #"$@loop_bug = 0; donpcevent "LoopBug::OnProbe"; return $@loop_bug;"#,
      "bystander": #"monster "prt_fild08", 170, 360, "Bystander", 1078, 1, "LoopBug::OnProbe";"#,
      "summoned": #"return mobcount("prt_fild08", "LoopBug::OnProbe");"#,
      "complain": #"for (.@i = 0; .@i < 3; .@i++) errormes "a <b>complaint</b>";"#,
    ], files: [path: script, "conf/import/map_conf.txt": "\nnpc: \(path)\n"])

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    game.test("crashes.console", expecting: [.complaint], readConsole)
    contain("character", cause: "SIGFPE", line: 2) { try keepOut(bug: 1, awaitMeasure: $0) }
    contain("script", cause: "SIGFPE", line: 9, suspend)
    guard game.options.isFull else { return }
    contain("hang", cause: "hang", line: 2) { try keepOut(bug: 2, awaitMeasure: $0) }
  }

  private func crashes() throws -> CrashesReply { try mesh.home.control(json: ["crashes"]) }

  private func liftAll() throws {
    for measure in try crashes().measures { try mesh.home.control(["crashes", "lift", "\(measure.id)"]) }
  }

  private func readConsole() throws {
    defer { game.meshed.dismissAll() }
    let shard = try mesh.shard(of: "prontera")
    let host = mesh.hosts[mesh.serving(shard) === mesh.hosts[1] ? 2 : 1]
    try mesh.pin(shard, to: host)
    defer { try? mesh.unpin(shard) }
    try mesh.settle()
    try game.meshed.newPlayer(.init(place: .prontera)).ask("complain")
    try game.loop.wait(for: "the folded error of \(host.name) at home", every: 0.5) {
      let reply: ConsoleReply = try mesh.home.control(json: ["console", "--shard", "prontera", "--errors"])
      return reply.lines.contains {
        $0.text.hasSuffix("<b>complaint</b>") && $0.count == 3 && $0.host.name == host.name
      }
    }
    let reply: EventsReply = try mesh.home.ask(EventsRequest(limit: EventsRequest.limitMaximum))
    guard reply.events.contains(where: { $0.origin?.name == host.name && $0.name.rawValue == "map-server.serving" })
    else { throw LabError("home's events lack those of \(host.name)") }
  }

  /// - Parameter scene: causes the crashes, and then calls its argument to wait for the measure.
  private func contain(_ name: String, cause: String, line: Int, _ scene: (() throws -> CrashMeasure) throws -> Void) {
    game.test("crashes." + name, expecting: cause == "hang" ? [] : [.crashSignal, .crashSave]) {
      defer {
        game.meshed.dismissAll()
        try? liftAll()
      }
      try mesh.settle()
      let other = try game.meshed.newPlayer(.init(place: .prontera))
      try other.ask("bystander")
      let (monsters, loads, known) = (try other.ask("summoned"), other.loads, try crashes().crashes.first?.id ?? 0)
      try scene {
        try game.loop.wait(for: "a measure", upTo: 180, every: 0.5) { try !crashes().measures.isEmpty }
        guard try mesh.home.run(["status"]).output.contains("crashes lift") else {
          throw LabError("`status` is silent")
        }
        try awaitColdStart()
        guard try other.insist("summoned") == monsters, monsters != "0" else { throw LabError("the map state is lost") }
        Figure.note([
          Figure(what: "loading screens beside a crashing \(name)", measured: Double(other.loads - loads), unit: "")
        ])
        return try crashes().measures[0]
      }
      let reports = try crashes().crashes.filter { $0.id > known }
      guard reports.count == 2 else { throw LabError("\(reports.count) map-servers have crashed instead of 2") }
      for crash in reports {
        guard crash.cause == cause, crash.source == "\(CrashTests.path):\(line)", !crash.lastLines.isEmpty,
          crash.backtrace.contains(where: { $0.contains("run_script_main") }),
          crash.hung
            || crash.core.map({ access($0, F_OK) == 0 }) ?? (crash.coreNote?.hasPrefix("none was written") == false)
        else { throw LabError("the crash is not explained: \(crash)") }
      }
    }
  }

  /// The second crash finds no standby. A door waits two minutes, and other suites must not make a start take that long.
  private func awaitColdStart() throws {
    let shard = try mesh.shard(of: "prontera")
    func setNiceness(_ value: Int) {
      for process in mesh.mapServers(of: shard) {
        // The file exists if Linux shares CPU time by session.
        guard let file = fopen("/proc/\(process)/autogroup", "we") else { continue }
        fputs("\(value)", file)
        fclose(file)
      }
    }
    defer { setNiceness(0) }
    try mesh.wait(for: "a new map-server") {
      setNiceness(-3)
      return mesh.serving(shard) != nil
    }
    try mesh.settle()
  }

  private func keepOut(bug: Int, awaitMeasure: () throws -> CrashMeasure) throws {
    let culprit = try game.meshed.newPlayer(.init(place: .geffen))
    try culprit.ask("loadbug \(bug)")
    let row = "FROM char_reg_num WHERE char_id = \(culprit.character) AND `key` = 'load_bug'"
    try game.loop.wait(for: "the saved variable", every: 0.5) { try !mesh.rathena.query("SELECT 1 " + row).isEmpty }
    let (warp, known) = ("@parity gone warp geffen 119 59", try crashes().crashes.map(\.id).max() ?? 0)
    culprit.say(warp)
    try game.loop.wait(for: "the first crash", upTo: 180, every: 0.5) {
      try crashes().crashes.contains { $0.id > known }
    }
    // The re-entry runs the load event only if a checkpoint has recorded the warp. Otherwise the culprit warps again.
    if (try? culprit.insist("zeny")) != nil { culprit.say(warp) }
    let measure = try awaitMeasure()
    guard measure.player?.name == culprit.name else { throw LabError("the measure is: \(measure.sentence)") }
    try culprit.awaitDisconnect()
    guard (try? culprit.logIn()) == nil else { throw LabError("the character has entered again") }
    culprit.disconnect()
    try mesh.rathena.query("DELETE " + row)
    try liftAll()
    try game.meshed.reconnect()
    try game.meshed.awaitAnswers()
  }

  /// The sleeping script is part of the map state, so each successor wakes it.
  private func suspend(awaitMeasure: () throws -> CrashMeasure) throws {
    let player = try game.meshed.newPlayer(.init(place: .prontera))
    try player.ask("loopbug")
    let measure = try awaitMeasure()
    guard measure.script == "LoopBug", try player.insist("loopruns") == "0" else {
      throw LabError("the script still runs, and the measure is: \(measure.sentence)")
    }
    try liftAll()
    try game.loop.wait(for: "the script to run again", every: 0.3) { try player.insist("loopruns") == "1" }
  }
}
