import NodeCore
import RathenaMapHost
import RathenaProtocol
import StandIn
import Wire
import WorldData

/// Runs the stand-ins.
extension Simulation {
  func handle(_ input: PartInput, _ part: GamePart, _ game: Game) {
    if !part.unsent.isEmpty, time >= part.stalledUntil {
      for step in exchange(&part.unsent, with: []) { perform(step, of: part, game) }
    }
    var effects = PartEffects()
    part.part.handle(input, now: time + GamePart.clockBegins, into: &effects)
    for step in effects.steps {
      guard game.parts[part.number] != nil else { return }
      perform(step, of: part, game)
    }
    if case .player(let index) = part.role { watch(index, part, game) }
    schedule(part)
  }

  /// Makes a fake act by itself, as its user or operator would.
  func direct<Fake: Part>(_ part: GamePart, _ game: Game, _ action: (inout Fake, inout PartEffects) -> Void) {
    guard var fake = part.part as? Fake else { preconditionFailure("process \(part.number) is no \(Fake.self)") }
    var effects = PartEffects()
    action(&fake, &effects)
    part.part = fake
    for step in effects.steps { perform(step, of: part, game) }
    schedule(part)
  }

  func schedule(_ part: GamePart) {
    guard !part.isFrozen, let deadline = part.unsent.isEmpty ? part.part.deadline : 0 else { return }
    let at = max(time, part.beginsAt, part.stalledUntil, deadline > GamePart.clockBegins ? deadline - GamePart.clockBegins : 0)
    guard deadline != .max, at < part.scheduled else { return }
    part.scheduled = at
    queue.insert(.whole(.game(.due(part: part.number, at: at))), at: at)
  }

  func due(_ number: Int32, at: UInt64, _ game: Game) {
    guard let part = game.parts[number], part.scheduled == at else { return }
    part.scheduled = .max
    if time < part.stalledUntil { return schedule(part) }
    if !part.isFrozen { handle(.due, part, game) }
  }

  private func perform(_ step: PartStep, of part: GamePart, _ game: Game) {
    switch step {
    case .send(_, let bytes) where part === game.charServer && delays(bytes, of: part, game): part.unsent.append(step)
    case .close where !part.unsent.isEmpty: part.unsent.append(step)
    case .send(let id, let bytes): say(.bytes(bytes), from: .part(part.number, id), game)
    case .connect(let id, let address): connect(part, id, to: address, game)
    case .close(let id): leave(.part(part.number, id), game)
    case .report(let report):
      checkReport(report, of: part, game)
      if report.text("event") == "deed" { game.economy.deeds += 1 }
      if let character = report.number("character", as: UInt32.self), let stamp = report.number("stamp", as: UInt32.self) {
        game.saves.noteEntry(of: character, loading: stamp, at: GameCharacter.stamp(at: time + GamePart.clockBegins))
      }
      if case .player(let index) = part.role { return heard(report, of: index, game) }
      game.ledger.note("process \(part.number): \(report.line)", at: time)
    case .record(let record): saved(record, game)
    case .end(let code), .die(let code): end(part, .code(code), game)
    }
  }

  private func connect(_ part: GamePart, _ id: StandIn.ConnectionID, to address: LinkAddress, _ game: Game) {
    switch part.role {
    case .charServer: break  // calls nobody
    case .mapServer(let server, let machine, _):
      connect(part, id, to: machine, as: .mapServer(server.shard, server.process), game)
    case .secondClient:
      connect(part, id, to: address == Simulation.charDoor ? charDoorMachine(game) : nil, as: .charClient, game)
    case .player(let index):
      if address == Simulation.charDoor {
        game.ledger.players[index].door = nil
        connect(part, id, to: charDoorMachine(game), as: .charClient, game)
      } else {
        let door = machineAt[Endpoint(ipv4: address.ipv4, port: address.port &- 1)]
        game.ledger.players[index].door = door
        connect(part, id, to: door, as: .player, game)
      }
    }
  }

  private func charDoorMachine(_ game: Game) -> Int? {
    let bridges = (0..<game.settings.bridges).filter { machines[$0].process != nil && !network.isCutOff($0) }
    return bridges.first { machines[$0].process?.node.rathena.isActive == true } ?? bridges.first
  }

  /// The process has ended.
  func end(_ part: GamePart, _ exit: MapServerExit, _ game: Game) {
    guard game.parts.removeValue(forKey: part.number) != nil else { return }
    end({ if case .part(part.number, _) = $0 { true } else { false } }, losesPower: false, game)
    switch part.role {
    case .charServer:
      game.charServer = nil
      if let server = part.part as? StockCharServer {
        game.characters = server.characters.values.sorted { $0.player.account < $1.player.account }
        (game.mail, game.guild) = (server.mail, server.guild)
      }
    case .mapServer(let server, let machine, let life):
      // A node may hear of it before it has read the last words.
      let event = GameEvent.input(.exited(server, exit), machine: Int32(machine), life: life)
      queue.insert(.whole(.game(event)), at: time)
    case .player, .secondClient: break
    }
  }

  func signal(_ part: GamePart, _ signal: MapServerSignal, _ game: Game) {
    switch signal {
    case .freeze: part.isFrozen = true
    case .thaw:
      part.isFrozen = false
      part.scheduled = .max
      if part.isToStop { handle(.stop, part, game) } else { schedule(part) }
    case .terminate: if part.isFrozen { part.isToStop = true } else { handle(.stop, part, game) }
    case .kill: end(part, .signal(9), game)
    }
  }

  func startCharServer(_ game: Game) {
    guard game.charServer == nil else { return }
    var settings = StockCharServer.Settings()
    settings.towns = whole?.document.world.maps.compactMap { LinkMapName($0.name.text) } ?? []
    var server = StockCharServer(settings: settings, characters: game.characters)
    (server.mail, server.guild) = (game.mail, game.guild)
    let part = game.add(server, .charServer)
    game.charServer = part
    reject(game.rejected, game)
    schedule(part)
  }
}
