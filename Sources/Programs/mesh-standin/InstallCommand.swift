import ArgumentParser
import StandInLoop

struct InstallCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "install", abstract: "Makes a folder that looks like an installed rAthena to a supervisor.")

  @Argument(help: "The folder; it is made when it is not there.") var folder: String

  @Option(name: .customLong("map"), help: "A map that it has; may be repeated. Without any, some towns.") var maps:
    [String] = []

  func run() throws {
    guard maps.allSatisfy({ (1...11).contains($0.utf8.count) }) else {
      throw ValidationError("a map's name has 1 to 11 characters")
    }
    try Installation.make(
      at: folder, maps: maps.isEmpty ? Installation.usualMaps : maps, program: Installation.ownProgram())
  }
}
