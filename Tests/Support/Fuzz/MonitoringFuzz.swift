import Control
import Monitoring
import Wire

/// The dashboard's parsers: the load history, the hooks file and the headers that grant access.
enum MonitoringFuzz {
  static var seeds: [[UInt8]] {
    var history = LoadHistory()
    let host = LoadHour.Host(id: HostID(rawValue: 7), cpu: 0.5, memory: nil, rtt: 0.02)
    for hour in [490_000, 490_001] {
      history.insert(LoadHour(hour: hour, players: 12, cores: 1.5, memoryBytes: nil, hosts: [host]))
    }
    let texts = [
      "discord: https://a.example/b\r\nprogram: \"/bin/c\"\n", "Bearer secret", "[::1]:8700",
    ]
    // Without its checksum, which `run` adds.
    return [LoadHistoryFile.encode(history).dropLast(32)] + texts.map { Array($0.utf8) }
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let input = [UInt8](bytes)
    keep(decoded(input)?.hours.count ?? 0)
    if let history = decoded(LoadHistoryFile.sealed(input)) {
      precondition(decoded(LoadHistoryFile.encode(history)) == history)
      let end = Timestamp(seconds: UInt64((history.hours.last?.hour ?? 0) + 1) * 3_600)
      keep(ForecastReply(history, members: [], at: end).sentence)
    }
    if let hooks = try? Hook.parse(input, file: "hooks") {
      precondition(hooks.allSatisfy { !$0.target.contains(where: \.isNewline) })
    }
    let text = String(decoding: input, as: UTF8.self)
    keep(AccessPolicy(token: "secret").allows(authorization: text) ? 1 : 0)
  }

  private static func decoded(_ bytes: [UInt8]) -> LoadHistory? {
    bytes.withUnsafeBytes { try? LoadHistoryFile.decode($0) }
  }
}
