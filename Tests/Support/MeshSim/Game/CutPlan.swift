import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import SimKernel
import Wire

/// Paths between hosts that drop everything. Players still reach every host.
package struct Cut: Hashable, Sendable {
  package struct Path: Hashable, Sendable {
    let from: Int
    let to: Int

    var reversed: Path { Path(from: to, to: from) }
  }

  package let hosts: Int
  package let paths: [Path]

  /// Every set of paths among three hosts. Among four and five: every pair and every host, one way and both ways.
  package static let listed: [Cut] = {
    let ofThree: [Path] = paths(among: 3)
    var cuts: [Cut] = (1..<1 << ofThree.count).map { bits in
      Cut(hosts: 3, paths: ofThree.indices.filter { bits >> $0 & 1 != 0 }.map { ofThree[$0] })
    }
    for hosts in 4...5 {
      let all: [Path] = paths(among: hosts)
      let oneWay: [[Path]] =
        all.filter { $0.from < $0.to }.map { [$0] }
        + (0..<hosts).map { host in
          all.filter { $0.from == host }
        }
      for paths in oneWay {
        let reversed: [Path] = paths.map(\.reversed)
        cuts += [paths, reversed, paths + reversed].map { Cut(hosts: hosts, paths: $0) }
      }
    }
    return cuts
  }()

  /// Each listed cut has two seeds in a row. Later seeds break two to six paths among four or five hosts.
  init(seed: UInt64, _ chance: inout Chance) {
    if let index = Int(exactly: (seed &- 1) / 2), index < Cut.listed.count {
      self = Cut.listed[index]
      return
    }
    hosts = 4 + chance.below(2)
    var rest: [Path] = Cut.paths(among: hosts)
    paths = (0..<2 + chance.below(5)).map { _ in rest.remove(at: chance.below(rest.count)) }
  }

  private init(hosts: Int, paths: [Path]) { (self.hosts, self.paths) = (hosts, paths) }

  private static func paths(among hosts: Int) -> [Path] {
    (0..<hosts).flatMap { from in (0..<hosts).filter { $0 != from }.map { Path(from: from, to: $0) } }
  }

  private func isWhole(_ one: Int, _ other: Int) -> Bool {
    !paths.contains { $0 == Path(from: one, to: other) || $0 == Path(from: other, to: one) }
  }

  /// The hosts that it can talk to directly or through one other host, and itself.
  func reach(of host: Int) -> Set<Int> {
    Set((0..<hosts).filter { other in (0..<hosts).contains { isWhole(host, $0) && isWhole($0, other) } })
  }
}

extension Cut: CustomStringConvertible {
  package var description: String { paths.map { "\($0.from) to \($0.to)" }.joined(separator: ", ") }
}

/// A cut that lasts, and the doors whose players must play in spite of it.
struct StandingCut {
  let span: Range<UInt64>
  var servedDoors: Set<Int> = []
  /// False if a shard has lost both its map-server and its standby, so that another host must load one.
  var hasMapServers: Bool = true

  var patience: UInt64 { Nanoseconds.seconds(hasMapServers ? 10 : 20) }
}

extension Simulation {
  func begin(_ cut: Cut, for span: UInt64, _ game: Game) {
    game.cut = expectation(for: cut, during: time..<time + span, game)
    let doors: Set<Int> = game.cut?.servedDoors ?? []
    game.ledger.note("the doors \(doors.sorted()) must serve", at: time)
    game.ledger.trouble(until: time + span)
    for door in machines.indices where !doors.contains(door) { game.ledger.trouble(until: time + span, at: door) }
    for path in cut.paths {
      apply(.pathLoss(from: path.from, to: path.to, 1))
      schedule(.pathLoss(from: path.from, to: path.to, 0), at: time + span)
    }
  }

  /// Players cross to all shards. A door therefore needs a bridge that reaches most voters and a member of each shard, and
  /// it must reach every host that could own a shard under such a bridge.
  private func expectation(for cut: Cut, during span: Range<UInt64>, _ game: Game) -> StandingCut {
    var standing = StandingCut(span: span)
    guard let whole else { return standing }
    func members(of shard: ShardID) -> Set<Int> {
      let records = machines.compactMap { $0.process?.node.shards.newestRecord(of: shard) }
      return Set(records.max { $0.version < $1.version }?.members.compactMap { directory.index(of: $0.host) } ?? [])
    }
    func hasMajority(_ host: Int) -> Bool {
      2 * cut.reach(of: host).count { $0 < whole.settings.voters } > whole.settings.voters
    }
    let bridges: Set<Int> = members(of: .bridge).filter { $0 < game.settings.bridges && hasMajority($0) }
    let owners: [Set<Int>] = bridges.map(cut.reach)
    let isServed: Bool = owners.allSatisfy { hosts in
      hosts.allSatisfy(hasMajority) && whole.shards.allSatisfy { !members(of: $0).isDisjoint(with: hosts) }
    }
    guard isServed, !owners.isEmpty else { return standing }
    standing.servedDoors = Set(machines.indices.filter { door in owners.allSatisfy(cut.reach(of: door).isSuperset) })
    standing.hasMapServers = owners.allSatisfy { hosts in
      // Only a member can take a shard over.
      whole.shards.allSatisfy { shard in
        members(of: shard).intersection(hosts).contains { host in
          machines[host].process?.node.rathena.links.contains { $0.reign.shard == shard } == true
        }
      }
    }
    return standing
  }

  /// Once a second, and whenever a player has been served.
  func checkWait(of index: Int, _ game: Game) {
    guard let cut = game.cut, cut.span.contains(time), let door = game.ledger.players[index].door,
      cut.servedDoors.contains(door)
    else { return }
    let wait: UInt64 = time - max(game.ledger.players[index].servedAt, cut.span.lowerBound)
    game.ledger.longestWaitInCut = max(game.ledger.longestWaitInCut, wait)
    guard wait > cut.patience else { return }
    game.ledger.suspect = index
    fail(.cutsAreBypassed, "player \(index) has waited \(seconds(wait)) s, although a host could serve", machine: door)
  }
}
