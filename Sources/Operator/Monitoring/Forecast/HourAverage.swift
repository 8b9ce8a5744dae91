import Control
import Wire

/// Averages the samples of the hour in progress.
struct HourAverage: Sendable {
  /// Ten minutes. Fewer samples do not represent an hour.
  private static let leastSamples: Int = 120

  private struct Mean: Sendable {
    private var sum: Double = 0
    private var count: Int = 0

    mutating func add(_ value: Double?) {
      guard let value, value.isFinite, value >= 0 else { return }
      sum += value
      count += 1
    }

    var value: Float? { count >= HourAverage.leastSamples ? Float(sum / Double(count)) : nil }
  }

  let hour: Int
  private var samples: Int = 0
  private var players: Mean = Mean()
  private var cores: Mean = Mean()
  private var memoryBytes: Mean = Mean()
  private var hosts: [HostID: (cpu: Mean, memory: Mean, rtt: Mean)] = [:]

  init(hour: Int) { self.hour = hour }

  mutating func add(_ observation: Observation) {
    samples += 1
    players.add(observation.status.play.map { Double($0.online) })
    let capacity = Capacity(observation.members.members)
    cores.add(capacity?.coresUsed)
    memoryBytes.add(capacity?.memoryUsed)
    for member in observation.members.members where member.isLive {
      guard let id = HostID(hexadecimal: member.id), hosts[id] != nil || hosts.count < RecentLoad.hostLimit else {
        continue
      }
      var means = hosts[id] ?? (Mean(), Mean(), Mean())
      means.cpu.add(member.cpuRatio)
      means.memory.add(member.memoryRatio)
      means.rtt.add(member.rttSeconds)
      hosts[id] = means
    }
  }

  var record: LoadHour? {
    guard samples >= Self.leastSamples else { return nil }
    return LoadHour(
      hour: hour, players: players.value, cores: cores.value, memoryBytes: memoryBytes.value,
      hosts: hosts.sorted { $0.key < $1.key }.map {
        LoadHour.Host(id: $0.key, cpu: $0.value.cpu.value, memory: $0.value.memory.value, rtt: $0.value.rtt.value)
      })
  }
}
