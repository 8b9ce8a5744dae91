import ArgumentParser
import FoundationEssentials
import MeshSim

struct PlayCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "play", abstract: "Plays a transcript: one order of requests and faults, written as text.")

  @Argument(help: "The transcript's file.") var file: String
  @Option(help: "Seeds to run. A seed decides the delays of the network and the disks.") var seeds: Int = 1
  @Option(help: "The first seed.") var firstSeed: UInt64 = 1
  @Flag(help: "Prints what players, servers and nodes have said.") var trace: Bool = false

  func validate() throws {
    if seeds < 1 { throw ValidationError("--seeds must be at least 1") }
  }

  func run() throws {
    let transcript: Transcript
    do {
      transcript = try Transcript(String(decoding: Data(contentsOf: URL(filePath: file)), as: UTF8.self))
    } catch let mistake as Transcript.Mistake {
      throw ValidationError("\(file): \(mistake)")
    } catch {
      throw ValidationError("\(file) cannot be read")
    }
    for seed in (0..<seeds).lazy.map({ firstSeed &+ UInt64($0) }) {
      let result: GameSoakResult = transcript.run(seed: seed, replay: "mesh-sim play \(file) --first-seed \(seed)")
      for line in trace ? result.diary : [] { print(line) }
      guard let violation = result.violation else { continue }
      complain(violation.description)
      throw ExitCode(1)
    }
    print("\(seeds) seeds from \(firstSeed), 0 violations")
  }
}
