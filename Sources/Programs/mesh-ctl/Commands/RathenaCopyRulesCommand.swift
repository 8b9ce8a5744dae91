import ArgumentParser
import Configuration
import Control
import RathenaTree

struct RathenaCopyRulesCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "copy-rules", abstract: "Copy scripts, game data and settings, without passwords or addresses.",
    discussion: """
        mesh-ctl rathena copy-rules /srv/rathena rules   at home: export
        rsync -a --delete rules/ HOST:rules/
        mesh-ctl rathena copy-rules rules /srv/rathena   on the host: apply

      Copies the files and settings that a world compares between hosts, including those in conf/import. The \
      destination keeps its own passwords and addresses. Rules that the source lacks are removed. Replaced and removed \
      files are saved in .mesh-backup in the destination. Scripts and channel passwords are copied as they are. Source \
      code and SQL tables are not copied.
      """)

  /// A longer list shows added files as a count.
  private static let listLimit: Int = 40

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Argument(help: "An rAthena tree, or a folder that this command has filled.")
  var source: String

  @Argument(help: "An rAthena tree, a new folder, or a folder that this command has filled.")
  var destination: String

  func validate() throws {
    guard !source.isEmpty, !destination.isEmpty else { throw ValidationError("A folder name must not be empty.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let inter = try console.setup().settings.supervisor.interConfiguration
      console.showIfSlow("comparing the files")
      let copy = try RuleCopy(from: source, to: destination, interConfiguration: inter)
      console.say(try TypedManifest.requireExact(in: source, interConfiguration: inter), as: "warning", limit: 20)
      let files = copy.changes.map {
        RathenaReply.File(file: $0.path.hasPrefix("/") ? $0.path : "\(destination)/\($0.path)", lines: [$0.summary])
      }
      var reply = RathenaReply(written: false, files: files, steps: copy.steps)
      var outcome = files.isEmpty ? "nothing to change" : plan(files)
      if !order.dryRun, try files.isEmpty ? true : order.confirm(outcome, command: "rathena copy-rules", console) {
        console.showIfSlow("copying the files")
        if let backup = try copy.write() { reply.steps.append("The previous files are in \(backup).") }
        reply.written = !files.isEmpty
        if reply.written { outcome = "written" }
      }
      console.show(
        reply, text: ([outcome] + reply.steps).map { $0 + "\n" }.joined(), plain: reply.plain,
        verdict: reply.written ? "written\n" : "nothing written\n")
      return .ok
    }
  }

  private func plan(_ files: [RathenaReply.File]) -> String {
    let listed = files.filter { files.count <= RathenaCopyRulesCommand.listLimit || $0.lines != ["add"] }
    var lines = listed.map { "\($0.file): \($0.lines.joined())" }
    if listed.count < files.count {
      lines.append("\(destination): add \(Plural.of(files.count - listed.count, "file"))")
    }
    return lines.joined(separator: "\n")
  }
}
