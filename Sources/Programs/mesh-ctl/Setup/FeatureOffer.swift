import Control
import RathenaTree

extension ExtensionCompilation.Obstacle {
  /// Shows the obstacle, and returns whether the operator leaves `dispensable` out.
  /// - Parameter fault: thrown if nobody can be asked. `--yes` is no consent to this.
  func offerOmission(or fault: Fault, command: String, _ order: OrderOptions, _ console: Console) throws(Fault) -> Bool
  {
    guard console.mayAsk, !order.yes, !order.dryRun else { throw fault }
    console.say(reason + ":")
    for line in evidence + remedy { console.say("  " + line) }
    guard !dispensable.isEmpty else { return false }
    // As part of the question, the changes are also shown with --quiet.
    let changes: String = dispensable.map { "  \($0.summary)\n" }.joined()
    let answer = try console.ask(
      "It compiles without these features, which hold no value:\n\(changes)Go on without them? [y/N] ", orGive: "-y",
      command: command)
    return answer == "y" || answer == "yes"
  }
}
