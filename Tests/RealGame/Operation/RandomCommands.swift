import Control
import MeshLab
import Wire

/// Runs the operator's commands in a seeded order and on seeded hosts, while players earn. Commands that can be repeated are
/// killed at a seeded moment first. After each, the books and logouts must be right, the shops must be open, every host
/// must have the same pins, setting and script, and a volunteer's hours must be counted. At the end they are paid.
final class RandomCommands {
  private enum Action: String, CaseIterable {
    case enable, move, undo, deploy, rollback, join, replace, backup, restore, stop, pin, set
    case replaceFirst = "replace-first"
  }

  static var plan: GamePlan {
    GamePlan(
      shards: ShardLayout.towns,
      contents: [Earners.content, Vendors.content, SmokeRounds.content, PaidVolunteer.content, content],
      hasSingle: false)
  }

  private static let editionPath: String = "npc/edition.txt"
  private static let setting: String = "firewall.hourly_zeny"
  private static let content: SceneContent = SceneContent(
    verbs: ["edition": #"return callfunc("Edition");"#],
    files: [editionPath: script(0), "conf/import/map_conf.txt": "\nnpc: \(editionPath)\n"])

  private let game: Game
  private let homes: ThreeHomes
  private let earners: Earners
  private let vendors: Vendors
  private let volunteer: PaidVolunteer
  /// It has the operator's own tree and database server.
  private let first: Host
  private var chance: Chance
  private var steps: Int = 0
  /// The name of each pinned shard's host.
  private var pins: [String: String] = [:]
  private var value: Int?
  /// Those that rollbacks return to, and the live one.
  private var editions: [Int] = [0]

  private var mesh: Mesh { game.mesh }
  private var hasFailover: Bool { mesh.activeHome != nil }

  init(_ game: Game) throws {
    (self.game, homes, chance) = (game, try ThreeHomes(game), Chance(seed: mix64(game.options.seed)))
    // The players must find home after the loss of the first host too.
    game.meshed.loginDoors = homes.doors
    earners = try Earners(game.meshed, places: [.prontera, .geffen, .payon, .prontera, .geffen, .payon])
    vendors = try Vendors(game.meshed, places: [.prontera, .geffen])
    volunteer = try PaidVolunteer(game, contributor: game.meshed.players[0])
    first = game.mesh.hosts[0]
  }

  func play() throws {
    try giveTownToVolunteer()
    // Every later command must keep these.
    for action in [Action.pin, .set] + drawOrder() { try play(action) }
    try mesh.home.control(["rewards", "enable", "--yes"] + mesh.passphrase)
    // This also waits until the NPC's shard is on the volunteer, to which it is pinned.
    try mesh.settle()
    game.record("rewards", problems: try volunteer.collect(), tolerating: KnownLine.changeOfHome)
  }

  /// `home undo` and `restore` need the first host's machine, so its loss comes after them.
  private func drawOrder() -> [Action] {
    var actions: [Action] = Action.allCases.filter { $0 != .replaceFirst }.shuffled(using: &chance)
    let earliest: Int = (actions.lastIndex { $0 == .undo || $0 == .restore } ?? 0) + 1
    actions.insert(.replaceFirst, at: any(of: Array(earliest...actions.count)))
    return actions
  }

  private func giveTownToVolunteer() throws {
    try mesh.pin(PaidVolunteer.town, to: volunteer.host)
    pins[PaidVolunteer.town] = volunteer.host.name
  }

  private static func script(_ edition: Int) -> String { "function\tscript\tEdition\t{ return \(edition); }\n" }
  private func any<Element>(of elements: [Element]) -> Element { elements[chance.below(elements.count)] }

  /// Each step needs those before it, so an error ends the suite.
  private func play(_ action: Action) throws {
    if [.move, .undo, .replaceFirst].contains(action), !hasFailover { try play(.enable) }
    if action == .rollback, editions.count == 1 { try play(.deploy) }
    if action == .enable, hasFailover { return }
    steps += 1
    let host: Host = any(of: mesh.ownHosts)
    Report.note("\(action) begins at \(host.name)")
    try earners.earn()
    try carryOut(action, at: host)
    if hasFailover { try homes.awaitWhole() } else { try mesh.settle() }
    try earners.earn()
    try earners.pause()
    try vendors.awaitSigns(seenBy: game.meshed.players)
    let live: [String] = try game.meshed.players.map { try $0.insist("edition") }
    let problems: [String] =
      try earners.audit() + SmokeRounds.lostVisits(in: mesh.rathena).map { "character and lost logout events: \($0)" }
      + Set(live).subtracting(["\(editions[editions.count - 1])"]).map { "a shard has the edition \($0)" }
      + mesh.ownHosts.flatMap(differences)
    game.record(
      "\(steps).\(action)", problems: try problems + volunteer.audit(), tolerating: KnownLine.changeOfHome)
  }

  private func carryOut(_ action: Action, at host: Host) throws {
    // A single home is the only host with the tree.
    let withTree: Host = hasFailover ? host : mesh.home
    switch action {
    case .enable:
      mesh.hasFailover = true
      try changeHome(homes.enabling, toFailover: true)
      try homes.adopt()
    case .move:
      let next: Host = any(of: homes.replicas)
      try host.control(["home", "move", next.name, "--yes"])
      try homes.awaitHome(among: [next])
    case .undo:
      try changeHome(homes.undoing, toFailover: false)
      homes.forget()
    case .deploy:
      let root: String = withTree === first ? mesh.rathena.tree.root : withTree.nodeFolder + "/home-rathena"
      try Files.replace("\(root)/\(RandomCommands.editionPath)", with: RandomCommands.script(steps))
      try runTwice(["deploy", "--yes", "--no-trial"] + mesh.passphrase, at: withTree, killingWithin: 4)
      editions.append(steps)
    case .rollback:
      try withTree.control(["deploy", "--rollback", "--yes"] + mesh.passphrase)
      editions.removeLast()
    case .join: try joinAndRevoke(at: host)
    case .replace: try replace(any(of: mesh.ownHosts.filter { $0 !== first }))
    case .replaceFirst: try replace(first)
    case .backup:
      try runTwice(["backup"], at: host, killingWithin: 3)
      try game.loop.wait(for: "the backup's copies", upTo: 120, every: 1) {
        let status: BackupStatusReply = try host.ask(BackupStatusRequest())
        return status.copies?.count { $0.path != nil && $0.at == status.lastBackup?.at } == 2
      }
    case .restore: try restore()
    case .stop: try stopAndEdit(at: host)
    case .pin:
      let towns: [String] = ShardLayout.townNames.filter { $0 != PaidVolunteer.town }
      let (shard, owner): (String, Host) = (any(of: towns), any(of: mesh.ownHosts))
      try host.control(["pin", shard, owner.name, "--yes"])
      pins[shard] = owner.name
    case .set:
      value = 70_000_000 + steps
      try host.control(["config", "set", RandomCommands.setting, "\(70_000_000 + steps)"])
    }
  }

  /// Kills the command at a seeded moment within these seconds. Returns false if it has succeeded before.
  private func interrupt(_ words: [String], at host: Host, within seconds: Double) throws -> Bool {
    let time: Double = seconds * chance.unit()
    let isKilled: Bool = try InterruptedCommand(host: host, words: words, loop: game.loop).run(for: time)
    Report.note("the command \(isKilled ? "is killed at" : "has ended before") \(time.shown) s")
    return isKilled
  }

  private func runTwice(_ words: [String], at host: Host, killingWithin seconds: Double) throws {
    if try interrupt(words, at: host, within: seconds) { try host.control(words) }
  }

  /// The game must return by itself. Depending on the moment, it does so with the change or without it.
  private func changeHome(_ words: [String], toFailover isWanted: Bool) throws {
    guard try interrupt(words, at: first, within: 10) else { return }
    try homes.awaitRecovery(at: first, from: words[1])
    if homes.isEnabled(at: first) { try homes.adopt() } else { homes.forget() }
    if hasFailover != isWanted { try first.control(words) }
  }

  private func stopAndEdit(at host: Host) throws {
    let (stop, zeny): ([String], Int) = (["stop", "--yes", "--in", "2s"], 5_000 + steps)
    // The warning lasts up to 2 s, so this is during it or during the stop.
    _ = try interrupt(stop, at: host, within: 3)
    try any(of: mesh.ownHosts).control(stop)
    try mesh.rathena.expectNobodyOnline()
    try earners.compareDatabase()
    try earners.edit()
    try vendors.edit(zeny: zeny)
    try runTwice(["start"], at: any(of: mesh.ownHosts), killingWithin: 1)
    try mesh.settle()
    try vendors.expectEdit(zeny: zeny)
  }

  private func joinAndRevoke(at host: Host) throws {
    let guest: Host = try mesh.join(game.network.addMachine("guest\(steps)"), trustClass: 1)
    try mesh.settle()
    try host.control(["drain", guest.name, "--yes", "--for", "300s"])
    try host.control(
      ["revoke", guest.name, "--reason", "retired", "--confirm", guest.name] + mesh.passphrase)
    try mesh.remove(guest)
  }

  private func replace(_ lost: Host) throws {
    // A crash may lose the last fraction of a second.
    try earners.pause()
    try game.loop.run(for: 2)
    try mesh.remove(lost)
    // A client would take a minute to notice that its door is gone.
    for player in game.meshed.players { player.disconnect() }
    let survivor: Host = any(of: mesh.ownHosts)
    if hasFailover {
      homes.doors.set(mesh.ownHosts.map(\.machine.address))
      try homes.awaitHome(among: mesh.ownHosts)
    }
    // The same for a client that is still sent to the lost door.
    try mesh.wait(for: "the loss to be noticed") {
      (try mesh.home.ask(StatusRequest()) as StatusReply).hosts.alive <= mesh.hosts.count
    }
    try earners.earn()
    let successor: Host = try mesh.join(game.network.addMachine("new\(steps)"), trustClass: 0)
    let words: [String] = ["replace", lost.name, successor.name, "--yes"] + mesh.passphrase
    if try interrupt(words, at: survivor, within: 10) {
      try homes.awaitRecovery(at: survivor, from: "replace")
      if hasFailover { try homes.awaitHome(among: mesh.ownHosts) }
      try survivor.control(words)
    }
    pins = pins.mapValues { $0 == lost.name ? successor.name : $0 }
    if hasFailover { try homes.adopt() }
    let voters: [String?] = (try survivor.ask(VotersRequest()) as VotersReply).voters.map(\.host.name)
    guard Set(voters) == Set(mesh.ownHosts.map(\.name)) else { throw LabError("the voters are \(voters)") }
  }

  /// The other hosts join again with new keys, so only home's pins stay.
  private func restore() throws {
    // The restored home has the name of the backup's host.
    if mesh.home !== first { try homes.move(to: first) }
    if let problem = try earners.audit().first { throw LabError(problem) }
    let backup: BackupReply = try first.control(json: ["backup", first.machine.folder + "/../backups"])
    homes.forget()
    try mesh.restore(backup.path, options: mesh.passphrase + ["--address", first.machine.address])
    for host in mesh.hosts.dropFirst() { try mesh.invite(host) }
    pins = pins.filter { $0.value == first.name }
    try giveTownToVolunteer()
  }

  private func differences(at host: Host) throws -> [String] {
    var found: [String] = []
    // A host that has just joined gets the book a moment later.
    try? game.loop.wait(for: "the book", upTo: 10, every: 0.5) {
      let shards: [MapsReply.Shard] = (try host.ask(MapsRequest()) as MapsReply).shards
      let pinned: [String: String] = shards.reduce(into: [:]) { $0[$1.name] = $1.pinned?.name }
      let settings: String = try host.control(["config", "show", "--changed", "--plain"])
      let hasValue: Bool = value.map { settings.contains("\(RandomCommands.setting)\t\($0)") } ?? true
      found =
        (pinned == pins ? [] : ["\(host.name) has the pins \(pinned) instead of \(pins)"])
        + (hasValue ? [] : ["\(host.name) lacks the setting: \(settings)"])
      return found.isEmpty
    }
    return found
  }
}
