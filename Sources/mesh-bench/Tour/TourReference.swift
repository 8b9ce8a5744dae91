import MeshLab

/// The result of the tour on one stock map-server without a mesh.
struct TourReference {
  struct Visit {
    let stop: TourRoute.Stop
    /// The command that leads there.
    let warp: String
    /// Not the stop's map when a script sends visitors away.
    let position: Tourist.Position
  }

  let visits: [Visit]
  /// The instances that the single map-server can create.
  let instances: [String]

  init(_ route: TourRoute, options: Lab.Options) throws {
    let lab = try Lab(options)
    defer { lab.stop() }
    guard let rathena = lab.play?.rathena else { throw LabError("the lab has no rAthena") }
    let server = try rathena.startSingleMapServer()
    defer { server.kill() }
    let tourist = try Tourist(
      loginServer: rathena.address, charServer: rathena.charServerAddress, packets: route.packets)
    defer { tourist.close() }
    try tourist.logIn()
    visits = try route.stops.map { stop in
      let warp = "@cross \(stop.map) \(try tourist.ask("@labcell", stop.map))"
      try tourist.awaitMap(warp) { tourist.say(warp) }
      return Visit(stop: stop, warp: warp, position: try tourist.position())
    }
    tourist.say("@monsterignore")
    instances = try route.instances.filter { try tourist.ask("@labcreate", $0) == "1" }
  }
}
