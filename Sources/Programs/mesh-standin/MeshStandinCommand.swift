import ArgumentParser

@main
struct MeshStandinCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-standin",
    abstract: "Plays a char-server, a map-server and players of stock rAthena, for tests and for trying the mesh out.",
    subcommands: [LoginServerCommand.self, CharServerCommand.self, MapServerCommand.self, PlayerCommand.self, InstallCommand.self])
}
