import Control
import Glibc

/// Shows `join` how the node fetches the game's files.
struct FirstDownload {
  /// Without any progress.
  private static let patience: Duration = .seconds(120)
  /// The node repeats a failed attempt after 2 s.
  private static let problemPatience: Duration = .seconds(5)

  let console: Console

  /// - Parameter isNeeded: whether the host's tree differs from the world of a version.
  func wait(isNeeded: (UInt64) throws(Fault) -> Bool) throws(Fault) {
    console.say("fetching the game's files ...")
    var (state, since) = ("", ContinuousClock.now)
    var progress: ProgressLine?
    var hasCompared = false
    defer { progress?.end() }
    while true {
      let reply: GameFilesReply = try console.connect().ask(GameFilesRequest())
      guard let own = reply.hosts.first, own.receives, own.exclusion == nil else { return }
      if own.release > 0, own.problem == nil { return }
      if own.world > 0, !hasCompared {
        guard try isNeeded(own.world) else { return }
        hasCompared = true
      }
      if own.wantedBytes > 0 {
        progress = progress ?? ProgressLine("megabytes", of: Int(own.wantedBytes / 1_000_000), console)
        progress?.show(Int(own.fetchedBytes / 1_000_000), "")
      }
      let current = own.problem ?? "\(own.world) \(own.fetchedBytes)"
      if current != state { (state, since) = (current, .now) }
      guard .now - since < (own.problem == nil ? FirstDownload.patience : FirstDownload.problemPatience) else {
        let silence =
          own.world == 0 ? "no world has arrived; `mesh-ctl doctor` finds blocked ports" : "the bridge does not answer"
        throw Fault(
          .setupFailed, ["reason": "this host has joined, but serves no maps yet"],
          evidence: [own.problem?.printable(limit: 400) ?? silence],
          notes: [
            "The node keeps trying; `mesh-ctl deploy --status` shows its state.",
            "With --rathena FOLDER, a host uses its own build.",
          ])
      }
      usleep(200_000)
    }
  }
}
