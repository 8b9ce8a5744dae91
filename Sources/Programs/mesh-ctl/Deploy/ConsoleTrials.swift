import Configuration
import Control
import GameFiles
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import WorldData

extension Console {
  func trialSite(_ root: String, in network: Network) throws(Fault) -> TrialSite {
    let settings = try setup().settings
    let site = try TrialSite(
      root: root, interConfiguration: settings.supervisor.interConfiguration, hasFailover: settings.home.isEnabled,
      timeZone: settings.bridge.timeZone, usesTemplate: settings.supervisor.usesTemplate,
      store: releaseStore(of: network), readable: settings.supervisor.sandboxReadable,
      writable: settings.supervisor.sandboxWritable,
      secrets: settings.secretPaths.compactMap { try? PrivateFile.whole($0) })
    guard let obstacle = site.sandbox.obstacle else { return site }
    guard settings.supervisor.sandbox != .required else { throw Fault(.trialNotIsolated, ["reason": obstacle]) }
    say("warning \(ErrorCode.trialNotIsolated.rawValue): this machine cannot isolate the trial (\(obstacle))")
    say("  Its SQL writes are withheld, but it can write files, read the node's keys and use the network.")
    return site
  }

  /// For a command without a trial. A wrapper hides its program, and a program that has lost only one of the hooks
  /// contains the extension without starting it. In these cases only a start shows the truth.
  func requireExtensionByStart(of root: String, in network: Network) throws(Fault) {
    guard (try? ExtensionCheck.isCurrent(in: root, extensionFolder: ExtensionSources.shippedFolder)) != true else {
      return
    }
    say("starting the map-server to see whether it has the extension ...")
    do throws(Fault) {
      if let failure = try Trial(at: trialSite(root, in: network)).load() { throw failure }
    } catch {
      guard error.code != ErrorCode.extensionLost.rawValue else { throw error }
      say("warning: it does not start in a trial, so look for the extension in `mesh-ctl status` afterwards")
    }
  }

  /// Also prints the warnings.
  func rehearse(_ world: World, against reference: Trial) -> Rehearsal {
    say("trying \(world.shards.count) shards, with their writes withheld ...")
    // A machine that runs the game has memory for half of its usual shards once more.
    let width = max(1, ThisMachine.measured.shardCount(forks: false) / 2)
    let rehearsal = Rehearsal(of: world, against: reference, width: width)
    say(rehearsal.warnings, as: "warning", limit: 8)
    return rehearsal
  }
}

extension Publication {
  /// The node's template and the databases in which the tree differs from it, if a fork of it can try these files.
  func template(of settings: Settings) -> (place: TemplatePlace, reloads: [String])? {
    let others: [TreeListing.Difference] = ruleChanges.filter { !TemplatePlace.isLoadedByForks($0.path) }
    // Without its sandbox, the template would not hide the node's keys from the fork.
    guard settings.supervisor.sandbox != .off, let deployed,
      let reloads = draft.reloadedDatabases(others, since: deployed, store),
      let folder = try? PrivateFile.whole(settings.node.dataDirectory + "/map-servers")
    else { return nil }
    return (TemplatePlace(in: folder), reloads)
  }

  /// Whether several shards get another program or other maps. A single shard is a map-server with all maps.
  func needsRehearsal(of world: World, after before: World?) -> Bool {
    func layout(_ world: World) -> Set<Set<String>> { Set(world.shards.map { Set(world.loadedMaps(of: $0)) }) }
    return world.shards.count > 1
      && (programChanges.contains(ReleasePath.program) || before.map(layout) != layout(world))
  }
}
