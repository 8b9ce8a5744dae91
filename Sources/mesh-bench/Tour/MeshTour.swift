import Glibc
import MeshLab

/// Repeats the reference tour on a mesh, and takes map-servers away under the client.
struct MeshTour {
  struct Row {
    let title: String
    private(set) var cases: Int = 0
    private(set) var differences: Int = 0

    init(_ title: String) {
      self.title = title
      BenchNote.say("\(title) ...")
    }

    mutating func compare<Value: Equatable>(_ seen: Value, with expected: Value, at place: String) {
      cases += 1
      guard seen != expected else { return }
      differences += 1
      BenchNote.say("\(place): \(seen); expected \(expected)")
    }
  }

  private static let loadingLimit: Double = 600

  private let lab: Lab
  private let play: LabPlay
  private let route: TourRoute
  private let reference: TourReference
  private let tourist: Tourist

  init(_ lab: Lab, _ route: TourRoute, _ reference: TourReference) throws {
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    (self.lab, self.play, self.route, self.reference) = (lab, play, route, reference)
    tourist = try Tourist(loginServer: rathena.address, charServer: rathena.charDoorAddress, packets: route.packets)
  }

  func run() throws -> [Row] {
    defer { tourist.close() }
    let isLoaded = LabClock.wait(upTo: MeshTour.loadingLimit, every: 1) {
      route.shards.allSatisfy { play.serving($0) != nil }
    }
    guard isLoaded else { throw LabError("not every shard has a map-server: \(play.unready)") }
    try tourist.logIn()
    let home = try tourist.position()
    return try [visitAll(), createInstances(), leaveNoSaveMap(home), failOverInInstance(home), failOverOnEachFlag()]
  }

  /// Visits on which the player stays.
  private var stays: [TourReference.Visit] { reference.visits.filter { $0.position.serverMap == $0.stop.map } }

  private func go(_ visit: TourReference.Visit) throws {
    try tourist.awaitMap(visit.warp) { tourist.say(visit.warp) }
  }

  private func visitAll() throws -> Row {
    let crossings = zip(route.stops, route.stops.dropFirst()).count { $0.shard != $1.shard }
    var row = Row("maps, \(crossings) of them entered from another shard")
    for visit in reference.visits {
      try go(visit)
      row.compare(try tourist.position(), with: visit.position, at: visit.stop.map)
    }
    return row
  }

  private func createInstances() throws -> Row {
    var row = Row("\(reference.instances.count) instances created on each shard")
    for visit in route.shards.compactMap({ shard in stays.first { $0.stop.shard == shard } }) {
      try go(visit)
      tourist.say("@monsterignore")
      for name in reference.instances {
        row.compare(try tourist.ask("@labcreate", name), with: "1", at: "\(name) on \(visit.stop.shard)")
      }
    }
    return row
  }

  private func leaveNoSaveMap(_ home: Tourist.Position) throws -> Row {
    var row = Row("planned move and logout on a nosave map")
    let homeShard = route.stops.first { $0.map == home.serverMap }?.shard
    let noSave = stays.filter { $0.stop.flags.contains("nosave") }
    guard let visit = noSave.first(where: { $0.stop.shard != homeShard }) ?? noSave.first,
      let next = lab.members.first(where: { $0 !== play.serving(visit.stop.shard) })
    else { return row }
    try go(visit)
    tourist.say("@monsterignore")
    try tourist.awaitMap("a planned move") { try lab.pin(visit.stop.shard, to: next, within: 20) }
    row.compare(try tourist.position(), with: visit.position, at: "move on \(visit.stop.map)")
    tourist.logOut()
    try tourist.logIn()
    row.compare(try tourist.position(), with: home, at: "logout on \(visit.stop.map)")
    return row
  }

  private func failOverInInstance(_ home: Tourist.Position) throws -> Row {
    var row = Row("failover in an instance leads to the save point")
    guard let name = reference.instances.first, let visit = stays.first else { return row }
    try go(visit)
    try tourist.awaitMap("entering \(name)") { tourist.say("@labenter \(name)") }
    try killMapServer(of: visit.stop.shard)
    row.compare(try tourist.position(), with: home, at: name)
    try tourist.idle("the restart of \(visit.stop.shard)") { play.serving(visit.stop.shard) != nil }
    return row
  }

  /// One failover counts for all flags of its map.
  private func failOverOnEachFlag() throws -> Row {
    var untested = Set(stays.flatMap(\.stop.flags))
    var row = Row("failovers on maps with \(untested.count) kinds of map flag")
    func gain(_ visit: TourReference.Visit) -> Int { visit.stop.flags.intersection(untested).count }
    while !untested.isEmpty, let visit = stays.max(by: { gain($0) < gain($1) }) {
      untested.subtract(visit.stop.flags)
      try go(visit)
      try killMapServer(of: visit.stop.shard)
      row.compare(try tourist.position(), with: visit.position, at: "failover on \(visit.stop.map)")
    }
    return row
  }

  private func killMapServer(of shard: String) throws {
    guard let process = play.serving(shard).flatMap({ play.mapServer(of: shard, at: $0) }) else {
      throw LabError("\(shard) has no map-server")
    }
    try tourist.awaitMap("a failover of \(shard)") { kill(process, SIGKILL) }
  }
}
