import Control
import MeshLab

/// How much 200 flooding clients delay the honest players at the same door, with default settings.
struct ClientFlood {
  private struct Style {
    let name: String
    let packetsPerStep: Int
    let milliseconds: Int
    let isBlocked: Bool
  }

  private static let honest: Int = 200
  private static let flooders: Int = 200
  private static let allowedRise: Double = 5
  /// The flooders log in and use up the burst that any client may send.
  private static let onsetSeconds: Double = 7
  private static let styles: [Style] = [
    // They are disconnected and blocked, and try again twice a second.
    Style(name: "20,000 packets a second", packetsPerStep: 1_000, milliseconds: 50, isBlocked: true),
    // Below the rate that ends a session, so they stay and are throttled.
    Style(name: "200 packets a second", packetsPerStep: 4, milliseconds: 20, isBlocked: false),
  ]

  let binaries: String
  let seconds: Double

  func rows() throws -> [BenchRow] {
    let accounts = ClientFlood.honest + ClientFlood.flooders * ClientFlood.styles.count
    // The bridge's host serves all towns, so all clients get the other host's door.
    let mesh = try CrowdMesh(binaries: binaries, nodes: 2, copies: 1, owners: [0, 0, 0, 0], players: accounts)
    defer { mesh.lab.stop() }
    let crowd = try Crowd(count: ClientFlood.honest, charServerPort: mesh.charDoorPort)
    return try ClientFlood.styles.enumerated().flatMap { index, style in
      BenchNote.say("\(ClientFlood.honest) players, then \(ClientFlood.flooders) clients with \(style.name) ...")
      let calm = try crowd.measure(rate: 5, seconds: seconds).milliseconds(atQuantile: 0.99)
      let first = Crowd.firstAccount + UInt32(ClientFlood.honest + index * ClientFlood.flooders)
      var flood: LabProcess?
      defer { flood?.kill() }
      let onset = try crowd.measure(rate: 5, seconds: ClientFlood.onsetSeconds) {
        flood = try start(style, from: first, mesh)
      }
      let flooded = try crowd.measure(rate: 5, seconds: seconds)
      try check(blocked: ClientFlood.styles[...index].count(where: \.isBlocked), from: first, mesh.lab)
      return [
        BenchRow(
          what: "honest p99 beside \(ClientFlood.flooders) clients with \(style.name) each",
          measured: flooded.milliseconds(atQuantile: 0.99), unit: "ms", reference: "no flood", referenceMeasured: calm,
          budget: calm + ClientFlood.allowedRise),
        BenchRow(
          what: "the same in the first \(Int(ClientFlood.onsetSeconds)) s of the flood",
          measured: onset.milliseconds(atQuantile: 0.99), unit: "ms", reference: "no flood", referenceMeasured: calm,
          budget: calm + ClientFlood.allowedRise),
      ]
    }
  }

  /// At the lowest priority, because real attackers do not use the door's processor.
  private func start(_ style: Style, from account: UInt32, _ mesh: CrowdMesh) throws -> LabProcess {
    let words =
      ["-n", "19", binaries + "/mesh-standin", "player", "--char", "127.0.0.1:\(mesh.charDoorPort)", "--no-positions"]
      + ["--account", "\(account)", "--count", "\(ClientFlood.flooders)"]
      + ["--interval", "\(style.milliseconds)", "--repeat-steps", "\(style.packetsPerStep)"]
    return try LabProcess(
      name: "flood", executable: "/usr/bin/nice", arguments: words, logPath: mesh.lab.folder + "/flood-\(account).log")
  }

  /// A flood that never arrived would flatter the figure.
  private func check(blocked: Int, from account: UInt32, _ lab: Lab) throws {
    guard let reply: ClientsReply = lab.ask(lab.members[0], ClientsRequest(name: nil), within: 5) else {
      throw LabError("the bridge does not answer")
    }
    let packets = Int(reply.kinds.reduce(0) { $0 + $1.packetsPerSecond })
    let failed = reply.counts.filter { $0.count > 0 }.map { "\($0.check) \($0.count)" }.joined(separator: ", ")
    BenchNote.say("the door gets \(packets) packets a second; \(reply.blocked) blocked; failed checks: \(failed)")
    let accused = reply.findings.compactMap(\.account)
    guard reply.blocked == blocked * ClientFlood.flooders, accused.contains(where: { $0 >= account }) else {
      throw LabError("the door has not answered the flood as expected")
    }
    guard accused.allSatisfy({ $0 >= Crowd.firstAccount + UInt32(ClientFlood.honest) }) else {
      throw LabError("an honest player has failed a check")
    }
  }
}
