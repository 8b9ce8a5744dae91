import Configuration
import Control
import GameFiles
import HostSetup
import SecureChannel
import WorldData

extension Console {
  func trialSite(_ root: String, in network: Network) throws(Fault) -> TrialSite {
    let settings = try setup().settings
    return try TrialSite(
      root: root, interConfiguration: settings.supervisor.interConfiguration, hasFailover: settings.home.isEnabled,
      timeZone: settings.bridge.timeZone, store: releaseStore(of: network))
  }

  /// Also prints the warnings.
  func rehearse(_ world: World, against reference: Trial) -> Rehearsal {
    say("rehearsing \(world.shards.count) shards, with their writes held back ...")
    // A machine that runs the game has memory for half of its usual shards once more.
    let width = max(1, ThisMachine().shardCount(hasExtension: true) / 2)
    let rehearsal = Rehearsal(of: world, against: reference, width: width)
    say(rehearsal.warnings, as: "warning", limit: 8)
    return rehearsal
  }
}

extension Publication {
  /// Whether several shards get another program or other maps. A single shard is a map-server with all maps.
  func needsRehearsal(of world: World, after before: World?) -> Bool {
    func layout(_ world: World) -> Set<Set<String>> { Set(world.shards.map { Set(world.loadedMaps(of: $0)) }) }
    return world.shards.count > 1
      && (programChanges.contains(ReleasePath.program) || before.map(layout) != layout(world))
  }
}
