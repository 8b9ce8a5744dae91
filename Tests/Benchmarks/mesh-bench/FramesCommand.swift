import ArgumentParser
import MeshLab
import SeededDraws

/// How much later an answer comes when everything goes through the mesh.
struct FramesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frames",
    abstract: "How long answers take through doors and bridge, beside the same servers without a mesh.",
    discussion: """
      20 players ask 1,000 times a second: first their map-server, then, through it, the char-server. All map-servers \
      save their players every 5 seconds meanwhile.
      """)

  @Option(help: "The folder with mesh-node, mesh-ctl and mesh-standin.") var binaries: String
  @Option(help: "For how long each time, in seconds.") var seconds = 15.0
  @Flag(help: "Print JSON.") var json = false

  /// Of a frame through the multiplexer at 1,000 frames a second, in milliseconds.
  private static let budget = 1.0

  func run() throws {
    var options = Lab.Options.seeded(binaries: binaries)
    options.plays = true
    BenchInterrupt.watch()
    let lab = try LabRun(nodes: 3, options: options, say: BenchNote.say).start().lab
    defer { lab.stop() }
    guard let play = lab.play else { throw LabError("the lab has no players") }
    let stock = try StockPlay(binaries: binaries)
    defer { stock.stop() }
    var load = AnswerLoad()
    load.seconds = seconds
    var rows: [BenchRow] = []
    for (question, name) in [
      (AnswerTimes.Question.mapServer, "map-server"), (.charServer, "char-server, through the map-server"),
    ] {
      let (mesh, bare) = (try play.answerTimes(question, load), try stock.answerTimes(question, load))
      let rate = Int(Double(mesh.count) / seconds)
      rows.append(
        BenchRow(
          what: "answer of the \(name), \(rate) a second, p50", measured: mesh.median * 1_000, unit: "ms",
          reference: "without a mesh", referenceMeasured: bare.median * 1_000))
      rows.append(
        BenchRow(
          what: "the same, p99", measured: mesh.p99 * 1_000, unit: "ms", reference: "without a mesh",
          referenceMeasured: bare.p99 * 1_000))
      if question == .charServer, let inBridge = mesh.inBridge {
        rows.append(
          BenchRow(
            what: "a frame in the bridge's process, saves included, p99", measured: inBridge * 1_000, unit: "ms",
            budget: FramesCommand.budget))
      }
    }
    try BenchOutput.print(rows, json: json)
  }
}
