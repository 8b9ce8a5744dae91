import Control
import MeshLab

/// Runs the commands of `mesh-ctl`, which the stopwatch times.
struct CommandFigures {
  let game: Game
  let stopwatch: Stopwatch
  private var mesh: Mesh { game.mesh }
  private var tree: String { mesh.rathena.tree.root }
  private var key: String { mesh.passphrase.joined(separator: " ") }

  func measureQuestions() throws {
    try run(
      """
      status; members; maps; players; console; events; doctor; ring; ratings; version; manual; help; schema; key; service
      completion bash; explain M251; explain geffen; map geffen; who --map geffen; player Player_2
      backup status; ?home status; config check; config show; config explain firewall.hourly_zeny; connect-config
      voters show; audit show; audit verify; clients show; crashes show; drill history; sql list
      bridge status; bridge frames; bridge queue; bridge logs; bridge calls; bridge saves
      firewall status; firewall list; ?firewall show 1; world show; world history
      ?char history 150002; ?char diff 150002 1; char touched host2 --since 1h; takeover geffen
      """)
  }

  func measureOrders() throws {
    try run(
      """
      config set firewall.hourly_zeny 70000000; config unset firewall.hourly_zeny; reload; renew all \(key)
      clients block 2100000; clients unblock 2100000; drill schedule off; backup schedule off
      invite --class 0 \(key); invite --cancel; ?sql approve --all --yes \(key); ?sql revoke --all --yes \(key)
      voters set home --dry-run; ?char restore 150002 1 --dry-run; ?crashes lift 1; ?firewall release 1 --dry-run
      ?firewall drop 1 --dry-run; ?bridge rollback --dry-run; ?home recover
      """)
    try mesh.settle()
    guard let owner = mesh.serving("geffen"), let next = mesh.standby("geffen") else {
      throw LabError("geffen has no standby")
    }
    try run(
      """
      state put geffen figure 1; state get geffen figure; state list geffen; state delete geffen figure
      state history geffen; ?state restore geffen --at 1s --dry-run
      """, at: owner)
    try stopwatch.time("a pinned shard moves") { try mesh.move("geffen", to: next) }
    try mesh.settle()
    try run("drill run --shard geffen")
  }

  /// What needs no node.
  func measureTools() throws {
    let world: String = Files.names(in: mesh.home.nodeFolder).first { $0.hasSuffix(".world") } ?? ""
    try run(
      """
      rathena check \(tree); rathena write \(tree) --dry-run; rathena copy-rules \(tree) rules --yes
      world build --rathena \(tree) --number 99 --output 99.world; world sign 99.world \(key); world verify 99.world
      world verify 99.world --rathena \(tree); world diff 1 99.world; world map-cache 99.world --output maps.dat
      ?world publish mesh/\(world); ?world activate 1
      network create other --dir first \(key); lab run --once
      """)
    let request: String = try mesh.home.control(["init", "--name", "second", "--dir", "second"])
    let welcome: String = try mesh.home.control(["admit", request, "--class", "0", "--dir", "first"] + mesh.passphrase)
    try mesh.home.control(["accept", welcome, "--dir", "second"])
    let hooks: String = mesh.home.directory + "/hooks.conf"
    try Command.demand(["install", "-m", "600", "/dev/null", hooks], folder: mesh.home.directory)
    try Files.append("program: /usr/bin/true\n", to: hooks)
    try run("dashboard test-hooks --hooks \(hooks)")
  }

  func measureRestarts() throws {
    let host: Host = mesh.serving("geffen").flatMap { $0 === mesh.home ? nil : $0 } ?? mesh.hosts[1]
    try mesh.drain(host, waits: true)
    try run("leave", at: host)
    try game.loop.wait(for: "the node's end", every: 0.05) { host.node == nil }
    try stopwatch.time("a node starts", host.startNode)
    try mesh.undrain(host)
    try mesh.settle()
    try run("stop --yes --in 1s; rathena start --restart; start")
  }

  func measureChangesOfHosts() throws {
    let guest: Host = try mesh.join(game.network.addMachine("guest"), trustClass: 1)
    try mesh.settle()
    try mesh.drain(guest, waits: true)
    try run("revoke guest --reason retired --confirm guest \(key)")
    try mesh.remove(guest)
    try mesh.join(game.network.addMachine("host4"), trustClass: 0)
    try mesh.drain(mesh.hosts[2], waits: true)
    try mesh.remove(mesh.hosts[2])
    try game.loop.wait(for: "the loss of host3", every: 0.5) {
      (try mesh.home.ask(StatusRequest()) as StatusReply).hosts.alive == mesh.hosts.count
    }
    try run("replace host3 host4 --yes \(key)")
    try mesh.settle()
    let homes = try ThreeHomes(game)
    try homes.enable()
    for host in [mesh.hosts[1], mesh.hosts[0]] {
      try homes.move(to: host)
      try homes.awaitWhole()
    }
    try homes.undo()
  }

  /// Leaves only home.
  func measureRestore(andRemoval removes: Bool) throws {
    let backup: BackupReply = try mesh.home.control(json: ["backup", "run", mesh.home.machine.folder + "/../backups"])
    try run("backup verify \(backup.path)")
    game.meshed.dismissAll()
    try mesh.restore(backup.path)
    if removes { try run("backup withdraw-key operator-key \(key); setup --undo --yes") }
  }

  /// Commands are separated by semicolons or lines, and `Player_2` is a character. A command after `?` needs an incident
  /// or a volunteer, so its refusal is timed. The others run even if one fails.
  private func run(_ script: String, at host: Host? = nil) throws {
    var failures: [String] = []
    for line in script.split(whereSeparator: { $0 == ";" || $0 == "\n" }) {
      let words: [String] = line.split { $0 == " " || $0 == "?" }.map { $0 == "Player_2" ? "Player 2" : String($0) }
      let result: Command.Output = try (host ?? mesh.home).run(words)
      // Status 3 is an answer with a warning.
      if ![0, 3].contains(result.status), !line.contains("?") {
        failures.append("`\(line)` ended with \(result.status): \(result.errors.suffix(300))")
      }
    }
    guard failures.isEmpty else { throw LabError(failures.joined(separator: "; ")) }
  }
}
