import ArgumentParser
import Control

struct RingCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ring", abstract: "Show how evenly the load is spread over the hosts.",
    discussion: """
        mesh-ctl ring

      Weights and loads come from the steward (the first live voter) and are blank if it does not answer. A load of \
      1.00 is the host's fair share.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: RingReply = try console.connect().ask(RingRequest())
        let screen = RingScreen(for: console.terminal)
        console.show(
          reply, text: screen.text(reply), plain: RingScreen.plain(reply, header: console.wantsHeader),
          verdict: screen.verdict(reply) + "\n")
        return .ok
      }
    }
  }
}

struct MapsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "maps", abstract: "List all shards (groups of maps) and their hosts.",
    discussion: """
        mesh-ctl maps
        mesh-ctl maps --state unowned --state short
        mesh-ctl maps --host host2 --name 'prt_*'
      """)

  @OptionGroup var global: GlobalOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Only shards in this state (held: paused; short: with too few replicas); may be repeated.",
      valueName: "acting|held|moving|unowned|short|pinned"))
  var state: [ShardFilter.Kind] = []

  @Option(
    name: .customLong("host"),
    help: ArgumentHelp("Only shards that this host owns or holds a replica of; may be repeated.", valueName: "name"))
  var hosts: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Filter by shard or map name; `*` is a wildcard; may be repeated.", valueName: "pattern"))
  var name: [String] = []

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        var reply: MapsReply = try console.connect().ask(MapsRequest())
        let filter = ShardFilter(kinds: state, hosts: hosts, names: name)
        let screen = MapsScreen(for: console.terminal)
        // The verdict is about the mesh, not about the filter.
        let (verdict, text) = (screen.verdict(reply), screen.text(reply, filter: filter))
        reply.shards.removeAll { !filter.matches($0) }
        console.show(
          reply, text: text, plain: MapsScreen.plain(reply, header: console.wantsHeader), verdict: verdict)
        return .ok
      }
    }
  }
}

extension ShardFilter.Kind: ExpressibleByArgument {}

struct MapCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "map", abstract: "Show one map: its shard, its host and its bosses.",
    discussion: """
        mesh-ctl map prontera

      The state needs a host with a replica of the shard. Only the owner shows the replication lag and \
      the last restore. `mesh-ctl explain prontera` gives the reasons for the placement.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A map or a shard of the active world.", valueName: "map"))
  var map: String

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        var reply: PlacementReply = try console.connect().ask(PlacementRequest(map: map))
        reply.mapState = try console.connect().ask(MapStateRequest(map: map)) as MapStateReply
        let screen = PlacementScreen(for: console.terminal)
        console.show(
          reply, text: screen.facts(reply), plain: PlacementScreen.plainFacts(reply), verdict: screen.verdict(reply))
        return .ok
      }
    }
  }
}
