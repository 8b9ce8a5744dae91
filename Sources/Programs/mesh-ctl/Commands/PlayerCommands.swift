import ArgumentParser
import Control

struct PlayersCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "players", abstract: "List all online players, with their maps and hosts.",
    discussion: """
        mesh-ctl players
        mesh-ctl players --json

      The bridge lists all players. Other hosts list only those connected through their own door.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws { try PlayersCommand.show(on: nil, global) }

  static func show(on map: String?, _ options: GlobalOptions) throws {
    try Console.run(options, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply = try all(on: map, of: console.connect())
        let screen = PlayersScreen(for: console.terminal)
        console.show(
          reply, text: screen.text(reply), plain: PlayersScreen.plain(reply, header: console.wantsHeader),
          verdict: screen.verdict(reply))
        return .ok
      }
    }
  }

  /// A node tells them in slices.
  private static func all(on map: String?, of client: ControlClient) throws(Fault) -> PlayersReply {
    var reply: PlayersReply = try client.ask(PlayersRequest(map: map))
    while reply.more, let last = reply.players.last?.account {
      var next: PlayersReply = try client.ask(PlayersRequest(map: map, after: last))
      next.players = reply.players + next.players
      guard next.players.count > reply.players.count else { break }
      reply = next
    }
    reply.more = false
    return reply
  }
}

struct WhoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "who", abstract: "List the online players on one map.",
    discussion: """
        mesh-ctl who -m prontera

      A shard name selects all its maps. Positions come from saves and can be a few seconds old.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(name: [.short, .long], help: ArgumentHelp("A map or a shard of the active world.", valueName: "map"))
  var map: String

  func run() throws { try PlayersCommand.show(on: map, global) }
}

struct PlayerCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "player", abstract: "Show where one player is, and recent logins and moves.",
    discussion: """
        mesh-ctl player Ayla
        mesh-ctl player 2000113
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A character name, account id or character id.", valueName: "name"))
  var name: String

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: PlayerReply = try console.connect().ask(PlayerRequest(name: name))
        let screen = PlayersScreen(for: console.terminal)
        console.show(
          reply, text: screen.text(reply), plain: PlayersScreen.plain(reply), verdict: screen.verdict(reply))
        return .ok
      }
    }
  }
}
