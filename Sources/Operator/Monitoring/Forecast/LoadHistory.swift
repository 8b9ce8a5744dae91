import Control
package import Wire

/// The mean load of one hour.
package struct LoadHour: Hashable, Sendable {
  package struct Host: Hashable, Sendable {
    package var id: HostID
    package var cpu: Float?
    package var memory: Float?
    /// In seconds.
    package var rtt: Float?

    package init(id: HostID, cpu: Float?, memory: Float?, rtt: Float?) {
      self.id = id
      self.cpu = cpu
      self.memory = memory
      self.rtt = rtt
    }
  }

  /// Hours since 1970.
  package var hour: Int
  package var players: Float?
  /// In use on all hosts together. Absolute figures stay comparable when hosts join or leave.
  package var cores: Float?
  package var memoryBytes: Float?
  package var hosts: [Host]

  package init(hour: Int, players: Float?, cores: Float?, memoryBytes: Float?, hosts: [Host]) {
    self.hour = hour
    self.players = players
    self.cores = cores
    self.memoryBytes = memoryBytes
    self.hosts = hosts
  }
}

/// At most eight weeks of hourly load.
package struct LoadHistory: Hashable, Sendable {
  package static let weeks: Int = 8
  package static let limit: Int = weeks * WeeklyPattern.hours

  /// Oldest first.
  package private(set) var hours: [LoadHour] = []
  /// Counts changes since the history was read.
  package private(set) var revision: Int = 0

  package init() {}

  init(sorted hours: [LoadHour]) { self.hours = hours }

  /// A full history drops the hour farthest from the new one. A wrong clock therefore costs only the hours it lasts.
  package mutating func insert(_ record: LoadHour) {
    assert(record.hosts.count <= RecentLoad.hostLimit)
    revision += 1
    let place = hours.lastIndex { $0.hour <= record.hour }
    if let place, hours[place].hour == record.hour { return hours[place] = record }
    hours.insert(record, at: place.map { $0 + 1 } ?? 0)
    guard hours.count > Self.limit else { return }
    let isOldestFarther = record.hour - hours[0].hour >= hours[hours.count - 1].hour - record.hour
    hours.remove(at: isOldestFarther ? 0 : hours.count - 1)
  }
}

extension Timestamp {
  var hour: Int { Int(seconds / 3_600) }

  init(hour: Int) { self.init(seconds: UInt64(max(0, hour)) * 3_600) }
}

extension HostID {
  init?(hexadecimal: String) {
    guard let value = UInt64(hexadecimal, radix: 16) else { return nil }
    self.init(rawValue: value)
  }
}
