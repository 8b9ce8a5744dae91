import Control
import HostSetup
import RathenaTree

/// Decides whether `setup` builds the extension. A result of `nil` leaves the map-server as it is.
struct ExtensionChoice {
  private typealias Checked = (build: ExtensionBuild, obstacle: ExtensionCompilation.Obstacle?)

  private static let consequence: String =
    "Without the extension there is one shard, and each failover resets monsters, ground items and instances."

  let root: String
  let order: OrderOptions
  let console: Console

  /// For `--extension`. If the extension does not compile, `setup` goes on only with the operator's consent.
  func demanded() throws(Fault) -> ExtensionBuild? {
    guard let checked = try check() else { return nil }
    guard let obstacle = checked.obstacle else { return checked.build }
    if let reduced = try reducedBuild(despite: obstacle) { return reduced }
    let answer = try console.ask("Go on without the extension? [y/N] ", orGive: "-y", command: "setup")
    guard answer == "y" || answer == "yes" else { throw fault(obstacle) }
    return nil
  }

  /// Asks only if the tree can take the extension, and otherwise says why it cannot. Needs a terminal.
  func offered() throws(Fault) -> ExtensionBuild? {
    guard !ExtensionSources.hasWrapper(in: root) else {
      console.say("note: the extension is not offered, because a build would replace the script `map-server`")
      return nil
    }
    var found: Checked?
    do throws(Fault) {
      found = try check()
    } catch {
      console.say("note: the extension is not offered: \(error.sentence.printable())")
    }
    guard let checked = found else { return nil }
    if let obstacle = checked.obstacle { return try reducedBuild(despite: obstacle) }
    console.say("The extension is recommended. It adds files to src/custom and src/map, and rebuilds the map-server.")
    console.say(ExtensionChoice.consequence)
    let answer = try console.ask("Install the extension? [Y/n] ", orGive: "--extension", command: "setup")
    return ["", "y", "yes"].contains(answer.lowercased()) ? checked.build : nil
  }

  /// `nil` if the map-server already has this release's extension.
  private func check() throws(Fault) -> Checked? {
    guard let build = try ExtensionBuild(root: root) else { return nil }
    console.say("checking that the extension compiles ...")
    let obstacle = try build.obstacle()
    return (build: build, obstacle: obstacle)
  }

  /// Shows the obstacle, and offers a build without the features that do not compile.
  private func reducedBuild(despite obstacle: ExtensionCompilation.Obstacle) throws(Fault) -> ExtensionBuild? {
    if try obstacle.offerOmission(or: fault(obstacle), command: "setup", order, console) {
      return try ExtensionBuild(root: root, without: obstacle.dispensable)
    }
    console.say(ExtensionChoice.consequence)
    return nil
  }

  private func fault(_ obstacle: ExtensionCompilation.Obstacle) -> Fault {
    obstacle.fault(
      .setupBlocked, command: "setup",
      alternative: "To go on without the extension:  mesh-ctl setup \(Quoting.shell(root))")
  }
}
