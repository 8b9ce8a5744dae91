import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

extension ModelMesh {
  /// Nothing more happens to the hosts; everybody comes in, and goes out again. What is not as it should be then.
  mutating func problems() -> [String] {
    heal()
    everybodyIn()
    var found: [String] = []
    let players = (1...size.players).map(Made.player)
    // In the game: at one map-server, which is the one that the table and the char-server know.
    for player in players {
      guard let process = process(of: player.account) else {
        found.append("\(player.account) is stuck")
        continue
      }
      let at = processes.filter { $0.value.server.players[player.account] != nil }.keys.sorted()
      if at != [process] { found.append("\(player.account) is at \(at), not at \(process)") }
      let row = bridge.multiplexer.presence.row(account: player.account)
      if row?.reign != processes[process]?.reign || row?.state != .playing {
        found.append("\(player.account) is elsewhere by the table")
      }
      if processes[process]?.server.players[player.account]?.lacks.isEmpty == false {
        found.append("\(player.account) has never got all his things")
      }
      if charServer.online[player.account] != player.character {
        found.append("\(player.account) is offline for the char-server")
      }
      processes[process]?.server.earn(player.account)
    }
    let values = players.map { player in
      processes.values.compactMap { $0.server.players[player.account]?.status }.first
    }
    everybodyOut()
    // Out of it: saved as they were, and nowhere any more.
    for (player, value) in zip(players, values) where charServer.saved[player.character] != value {
      found.append("\(player.account) is not saved as he was")
    }
    if !charServer.online.isEmpty { found.append("online for ever: \(charServer.online.keys.sorted())") }
    if bridge.multiplexer.presence.count > 0 { found.append("the table knows somebody still") }
    if processes.values.contains(where: { !$0.server.players.isEmpty }) { found.append("a map-server has somebody") }
    if !doors.clients.isEmpty || !doors.streams.isEmpty { found.append("a door has somebody") }
    if size.hasDoors { found += problemsOfLeavingInLimbo() }
    return allViolations + doors.lost + found
  }

  /// All map-servers are gone, and then all clients.
  private mutating func problemsOfLeavingInLimbo() -> [String] {
    everybodyIn()
    for number in processes.keys.sorted() {
      guard let reign = processes[number]?.reign else { continue }
      kill(number)
      feed(.gone(reign))
    }
    drain()
    everybodyOut()
    let (online, known) = (charServer.online.count, bridge.multiplexer.presence.count)
    return online + known == 0 ? [] : ["who left without a map-server: \(online) are online for ever, \(known) known"]
  }
}
