import ArgumentParser
import GeneratedFrames

struct FieldsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "fields", abstract: "What the field checks add to the bridge's time for a volunteer's saves.",
    discussion: "The bridge's time is that of its multiplexer and firewall, without sockets, decryption and disks.")

  @Flag(help: "Print JSON.") var json: Bool = false

  func run() throws {
    let cost = try FieldCost()
    let rows = [
      BenchRow(
        what: "field checks of a save: variables, inventory and character", measured: cost.checks * 1e6, unit: "µs",
        reference: "the rest of the multiplexer", referenceMeasured: cost.rest * 1e6),
      BenchRow(what: "added by the checks", measured: cost.checks / cost.rest * 100, unit: "%", budget: 10),
    ]
    try BenchOutput.print(rows, json: json)
  }
}
