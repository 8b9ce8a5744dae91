/// One line from a bridge's node to `mesh-summary`: how a host or a shard is, or what was measured. As JSON it is an
/// object with one member, `{"host":{…}}`, `{"shard":{…}}`, `{"sample":{…}}` or `{"hours":{…}}`. Texts and limits are those of the tables
/// (docs/interfaces.md).
package enum SummaryLine: Hashable, Sendable {
  case host(Host)
  case shard(Shard)
  case sample(Sample)
  case hours(Hours)

  /// A line is shorter: a shard of all maps that a world may have takes 40 KB.
  package static let sizeLimit = 256 << 10

  package struct Host: Codable, Hashable, Sendable {
    /// Of the host, 16 hexadecimal digits.
    package var id: String
    package var name: String
    /// The contributor's account in the game; 0: the operator's machine.
    package var account: UInt32
    package var status: String
    /// In a few words; `nil` where it has not told this node.
    package var cpu: String?
    package var memoryBytes: UInt64?
    package var bandwidthMbps: UInt32?
    /// When it was known to be so: now, or since when it is gone.
    package var at: Timestamp

    package init(
      id: String, name: String, account: UInt32, status: String, cpu: String? = nil, memoryBytes: UInt64? = nil,
      bandwidthMbps: UInt32? = nil, at: Timestamp
    ) {
      self.id = id
      self.name = name
      self.account = account
      self.status = status
      self.cpu = cpu
      self.memoryBytes = memoryBytes
      self.bandwidthMbps = bandwidthMbps
      self.at = at
    }
  }

  /// A shard with all its maps and all hosts that hold it: what is not in it any more is over.
  package struct Shard: Codable, Hashable, Sendable {
    package var name: String
    package var epoch: UInt64
    package var status: String
    /// Cores that it takes of its owner.
    package var load: Double
    package var holders: [Holder]
    package var maps: [String]
    /// Of maps that have any.
    package var players: [String: Int]
    package var at: Timestamp

    package init(
      name: String, epoch: UInt64, status: String, load: Double, holders: [Holder], maps: [String],
      players: [String: Int] = [:], at: Timestamp
    ) {
      self.name = name
      self.epoch = epoch
      self.status = status
      self.load = load
      self.holders = holders
      self.maps = maps
      self.players = players
      self.at = at
    }
  }

  package struct Holder: Codable, Hashable, Sendable {
    package var host: String
    package var role: Role

    package init(host: String, role: Role) {
      self.host = host
      self.role = role
    }
  }

  package enum Role: String, Codable, Hashable, Sendable { case owner, copy, learner }

  /// What players have spent on a host's map-servers on one day, as far as one run of a bridge has counted.
  package struct Hours: Codable, Hashable, Sendable {
    package var host: String
    package var account: UInt32
    /// Midnight in UTC.
    package var day: Timestamp
    package var run: String
    package var playerSeconds: UInt64

    package init(host: String, account: UInt32, day: Timestamp, run: String, playerSeconds: UInt64) {
      self.host = host
      self.account = account
      self.day = day
      self.run = run
      self.playerSeconds = playerSeconds
    }
  }

  /// `nil`: not known here.
  package struct Sample: Codable, Hashable, Sendable {
    package var host: String
    package var cpuPercent: Double?
    package var memoryPercent: Double?
    package var networkMbps: Double?
    package var latencyMs: UInt32?
    package var at: Timestamp

    package init(
      host: String, cpuPercent: Double? = nil, memoryPercent: Double? = nil, networkMbps: Double? = nil,
      latencyMs: UInt32? = nil, at: Timestamp
    ) {
      self.host = host
      self.cpuPercent = cpuPercent
      self.memoryPercent = memoryPercent
      self.networkMbps = networkMbps
      self.latencyMs = latencyMs
      self.at = at
    }
  }
}

extension SummaryLine: Codable {
  private enum Key: String, CodingKey { case host, shard, sample, hours }

  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: Key.self)
    if let host = try container.decodeIfPresent(Host.self, forKey: .host) {
      self = .host(host)
    } else if let shard = try container.decodeIfPresent(Shard.self, forKey: .shard) {
      self = .shard(shard)
    } else if let hours = try container.decodeIfPresent(Hours.self, forKey: .hours) {
      self = .hours(hours)
    } else {
      self = .sample(try container.decode(Sample.self, forKey: .sample))
    }
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.container(keyedBy: Key.self)
    switch self {
    case .host(let host): try container.encode(host, forKey: .host)
    case .shard(let shard): try container.encode(shard, forKey: .shard)
    case .sample(let sample): try container.encode(sample, forKey: .sample)
    case .hours(let hours): try container.encode(hours, forKey: .hours)
    }
  }
}
