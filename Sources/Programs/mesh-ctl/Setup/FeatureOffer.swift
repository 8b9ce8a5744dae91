import Control
import HostSetup
import RathenaTree

extension ExtensionBuild {
  /// A build that will compile, if need be without the features that the operator gives up.
  func checked(command: String, _ order: OrderOptions, _ console: Console) throws(Fault) -> ExtensionBuild {
    console.say("checking that the extension compiles ...")
    guard let obstacle = try obstacle() else { return self }
    let fault = obstacle.fault(.setupBlocked, command: command, alternative: "The mesh needs the extension.")
    guard try obstacle.offerOmission(or: fault, command: command, order, console) else { throw fault }
    return try without(obstacle.dispensable)
  }
}

extension ExtensionCompilation.Obstacle {
  /// Shows the obstacle, and returns whether the operator leaves `dispensable` out.
  /// - Parameter fault: thrown if nothing can be left out, or nobody can be asked. `--yes` is no consent to this.
  func offerOmission(or fault: Fault, command: String, _ order: OrderOptions, _ console: Console) throws(Fault) -> Bool
  {
    guard !dispensable.isEmpty, console.mayAsk, !order.yes, !order.dryRun else { throw fault }
    console.say(reason + ":")
    for line in evidence + remedy { console.say("  " + line) }
    // As part of the question, the changes are also shown with --quiet.
    let changes: String = dispensable.map { "  \($0.summary)\n" }.joined()
    let answer = try console.ask(
      "It compiles without these features, which hold no value:\n\(changes)Go on without them? [y/N] ", orGive: "-y",
      command: command)
    return answer == "y" || answer == "yes"
  }
}
