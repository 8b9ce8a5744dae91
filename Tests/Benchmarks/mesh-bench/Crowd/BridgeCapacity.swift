import MeshLab

/// The delay and memory that a crowd costs on three nodes with one bridge, beside the same servers without a mesh.
struct BridgeCapacity {
  private static let allowedMilliseconds: Double = 5
  private static let allowedKilobytes: Double = 100

  let binaries: String
  let players: Int
  let seconds: Double

  func rows() throws -> [BenchRow] {
    let direct = try withoutMesh()
    BenchNote.say("\(players) players on three nodes ...")
    let mesh = try CrowdMesh(binaries: binaries, nodes: 3, copies: 3, owners: [1, 1, 2, 2], players: players)
    defer { mesh.lab.stop() }
    // Resident memory would count the program's pages, which a node gives back 20 s after its start.
    func kilobytes() throws -> [Double] {
      try mesh.nodes.map { Double(try ProcessCost.ofLiving($0).privateDirty) / 1_000 }
    }
    let before = try kilobytes()
    let crowd = try mesh.logIn()
    BenchNote.say("all are in the game ...")
    let through = try crowd.measure(rate: 1, seconds: seconds, watching: mesh.nodes)
    let growth = zip(try kilobytes(), before).map { ($0 - $1) / Double(players) }
    func delay(_ what: String, _ share: Double, allowance: Double? = nil) -> BenchRow {
      let reference = direct.milliseconds(atQuantile: share)
      return BenchRow(
        what: what, measured: through.milliseconds(atQuantile: share), unit: "ms", reference: "without a mesh",
        referenceMeasured: reference, budget: allowance.map { reference + $0 })
    }
    return [
      delay("answer to a step, \(players) players, p50", 0.5),
      delay("the same, p99", 0.99, allowance: BridgeCapacity.allowedMilliseconds),
      delay("the same, p99.9", 0.999),
      BenchRow(
        what: "memory per player, all three nodes", measured: growth.reduce(0, +), unit: "KB",
        budget: BridgeCapacity.allowedKilobytes),
      BenchRow(what: "the same, the bridge's node", measured: growth[0], unit: "KB"),
      BenchRow(
        what: "CPU of all three nodes", measured: 100 * through.processorSeconds.reduce(0, +) / seconds, unit: "%"),
      BenchRow(what: "the same, the bridge's node", measured: 100 * through.processorSeconds[0] / seconds, unit: "%"),
      BenchRow(what: "refused logins", measured: Double(crowd.refusals), unit: "times", budget: 0),
    ]
  }

  private func withoutMesh() throws -> Crowd.Measurement {
    BenchNote.say("\(players) players without a mesh ...")
    let towns = try StockTowns(binaries: binaries, characters: Crowd.characters(count: players))
    defer { towns.stop() }
    return try Crowd(count: players, charServerPort: towns.port).measure(rate: 1, seconds: seconds)
  }
}
