import Control

/// Writes down which frames and client packets a suite has seen, with the class of the host that ran the map-server.
final class CoverageRecorder {
  static let clientDatePrefix: String = "client "
  static let (allowedPrefix, printedPrefix): (String, String) = ("allowed ", "printed ")

  private let mesh: Mesh
  private let sentPackets: SentPackets
  private let file: String
  private var written: Set<String> = []
  /// Of each shard that had a map-server at the last harvest.
  private var epochs: [String: UInt64] = [:]

  static func file(in folder: String) -> String { folder + "/coverage" }
  static func line(forUnplayable scene: PlayScene) -> String { "unplayable \(scene.rawValue)" }

  init(_ mesh: Mesh, sentPackets: SentPackets, clientDate: Int, folder: String) throws {
    (self.mesh, self.sentPackets, file) = (mesh, sentPackets, CoverageRecorder.file(in: folder))
    try Files.append("\(CoverageRecorder.clientDatePrefix)\(clientDate)\n", to: file)
  }

  /// Called after each test, because a node's counts end with it. Hosts that are down add nothing.
  func harvest() throws { try write(frames() + packets()) }

  /// The console lines that a test has allowed, and those among them that a server has printed.
  func note(allowed: [KnownLine], printed: [KnownLine]) throws {
    try write(
      allowed.map { CoverageRecorder.allowedPrefix + $0.pattern }
        + printed.map { CoverageRecorder.printedPrefix + $0.pattern })
  }

  /// The scene fails on the single map-server too.
  func noteUnplayable(_ scene: PlayScene) throws { try write([CoverageRecorder.line(forUnplayable: scene)]) }

  private func write(_ lines: [String]) throws {
    try Files.append(lines.filter { written.insert($0).inserted }.map { $0 + "\n" }.joined(), to: file)
  }

  private func frames() -> [String] {
    mesh.hosts.flatMap { host in
      ((try? host.ask(BridgeFramesRequest()) as BridgeFramesReply)?.commands ?? []).flatMap { count -> [String] in
        guard let command = Int(count.command, radix: 16) else { return [] }
        let seen: [Occurrence] =
          (count.fromServers > 0 ? [.frame(fromMapServer: command)] : [])
          + (count.toServers > 0 ? [.frame(toMapServer: command)] : [])
        return seen.map { $0.line(onClass: host.trustClass) }
      }
    }
  }

  /// A packet counts only if its shard has had one owner since the last harvest. Otherwise its host is unknown.
  private func packets() -> [String] {
    let (sent, serving) = (sentPackets.take(), mesh.servers.filter { $0.state == .serving })
    defer { epochs = Dictionary(serving.map { ($0.shard, $0.epoch) }, uniquingKeysWith: max) }
    guard !sent.isEmpty, let shards = try? mesh.shards() else { return [] }
    return sent.flatMap { map, occurrences -> [String] in
      guard let shard = shards.first(where: { $0.maps.contains(map) }),
        let server = serving.first(where: { $0.shard == shard.name && $0.epoch == epochs[shard.name] }),
        let host = mesh.hosts.first(where: { $0.name == server.host.name })
      else { return [] }
      return occurrences.map { $0.line(onClass: host.trustClass) }
    }
  }
}
