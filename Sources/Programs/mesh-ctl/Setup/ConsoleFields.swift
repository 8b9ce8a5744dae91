import Control
import HostSetup
import RathenaTree

/// What `setup` and `deploy` do about a fork's own fields.
extension Console {
  /// Asks about each field that the sources do not explain, and saves the answers. `--yes` answers nothing.
  func askAboutFields(of root: String, _ order: OrderOptions) throws(Fault) -> ForkFields {
    var fields = try ForkFields(root: root)
    guard mayAsk, !order.yes, !order.dryRun, !fields.questions.isEmpty else { return fields }
    say(
      """
      Your mods have added player fields whose use is unclear. What should happen to each when a player changes shards?
        keep: it keeps its value.  tick: it is a time from gettick().  unit: it is a unit's id.  reset: it starts as at a login.
      The answers go to \(CarriedFields.path). Press Enter to leave one open, which keeps the game in one shard.
      """)
    var asked: Set<String> = []
    // An answer can settle or raise other questions.
    while let question = fields.questions.first(where: { !asked.contains($0.field) }) {
      let text: String = "\(question.field): \(question.reason). [\(question.answers.joined(separator: "/"))] "
      let answer: String = try ask(text, orGive: "-y", command: "setup").lowercased().filter { !$0.isWhitespace }
      if answer.isEmpty {
        asked.insert(question.field)
      } else if question.answers.contains(answer) {
        try CarriedFields.append("player: \(question.field) \(answer)", in: root)
        fields = try ForkFields(root: root)
      }
    }
    return fields
  }

  /// For a map-server that was built before the fields changed. Returns false if the operator only wanted the plan.
  func rebuild(for fields: ForkFields, in root: String, _ order: OrderOptions) throws(Fault) -> Bool {
    let refusal: Fault = RequiredExtension(root: root).refusal(ForkFields.unbuiltReason)
    // An upgrade of the extension has been offered by now, and the loss of its edits is for the operator to choose.
    guard let build = try ExtensionBuild(root: root), build.changesOnlyFields else { throw refusal }
    let plan: String =
      "The fields have changed, so the map-server must be built again:  \(RebuildCommand.text(for: root))"
    guard try order.confirm(plan, command: "deploy", self) else { return false }
    say("building the extension (log: \(build.log)) ...")
    try build.run()
    guard fields.isBuilt(in: root) else { throw refusal }
    return true
  }
}
