/// `mesh-ctl clients`: what all doors have reported about their clients since this bridge began to serve.
package struct ClientsReply: Reply, Hashable {
  /// What clients send of one kind of packet.
  package struct Kind: Codable, Hashable, Sendable {
    package var kind: String
    package var packetsPerSecond: Double
    package var bytesPerSecond: Double
    package var packets: UInt64
    package var bytes: UInt64

    package init(kind: String, packetsPerSecond: Double, bytesPerSecond: Double, packets: UInt64, bytes: UInt64) {
      (self.kind, self.packets, self.bytes) = (kind, packets, bytes)
      (self.packetsPerSecond, self.bytesPerSecond) = (packetsPerSecond, bytesPerSecond)
    }
  }

  /// What one address sends to one door.
  package struct Source: Codable, Hashable, Sendable {
    package var address: String
    package var door: HostName
    package var connections: Int
    package var packetsPerSecond: Double
    package var bytesPerSecond: Double

    package init(address: String, door: HostName, connections: Int, packetsPerSecond: Double, bytesPerSecond: Double) {
      (self.address, self.door, self.connections) = (address, door, connections)
      (self.packetsPerSecond, self.bytesPerSecond) = (packetsPerSecond, bytesPerSecond)
    }
  }

  /// What the players at one door report through `mesh-connect` or its library.
  package struct ConnectUsers: Codable, Hashable, Sendable {
    package var door: HostName
    /// By their round trip: under 100 ms, under 250 ms, and more.
    package var good: Int
    package var fair: Int
    package var poor: Int
    /// Their session has been resumed at least once.
    package var resumed: Int = 0
    package var filesPassed: Int = 0
    package var filesFailed: Int = 0

    package init(door: HostName, good: Int, fair: Int, poor: Int) {
      (self.door, self.good, self.fair, self.poor) = (door, good, fair, poor)
    }
  }

  /// How often a check has failed, including findings that are not listed.
  package struct Count: Codable, Hashable, Sendable {
    package var check: String
    package var count: UInt64

    package init(check: String, count: UInt64) { (self.check, self.count) = (check, count) }
  }

  package struct Header: Codable, Hashable, Sendable {
    package var id: String
    package var length: Int
    package var millisecondsBefore: Int

    package init(id: String, length: Int, millisecondsBefore: Int) {
      (self.id, self.length, self.millisecondsBefore) = (id, length, millisecondsBefore)
    }
  }

  package struct Finding: Codable, Hashable, Sendable {
    package enum Response: String, Codable, Sendable, CaseIterable { case log, throttle, disconnect, block }

    package var id: UInt64
    package var at: Timestamp
    package var door: HostName
    /// False for a door of class 1 or 2, which may have invented the finding.
    package var trusted: Bool = true
    package var check: String
    package var response: Response
    /// Absent until a map-server has accepted the client's login.
    package var account: UInt32?
    package var address: String?
    package var evidence: String
    /// The client's last packets, oldest first.
    package var packets: [Header] = []

    package init(id: UInt64, at: Timestamp, door: HostName, check: String, response: Response, evidence: String) {
      (self.id, self.at, self.door) = (id, at, door)
      (self.check, self.response, self.evidence) = (check, response, evidence)
    }
  }

  package struct Block: Codable, Hashable, Sendable {
    /// An account id or an address.
    package var subject: String
    package var until: Timestamp
    /// A check, or `operator`.
    package var cause: String
    /// Absent for a block at all doors.
    package var door: HostName?

    package init(subject: String, until: Timestamp, cause: String, door: HostName?) {
      (self.subject, self.until, self.cause, self.door) = (subject, until, cause, door)
    }
  }

  /// Entries of the lists of sources, findings and blocks. A node must not stand still for its screens.
  package static let listLimit: Int = 50
  package static let schemaName: String = "mesh.clients/1"

  package var schema: String = ClientsReply.schemaName
  package var at: Timestamp
  /// Only the serving bridge has figures.
  package var view: BridgeView
  /// The account or address to which sources, findings and blocks are narrowed.
  package var subject: String?
  package var kinds: [Kind] = []
  /// The busiest first.
  package var sources: [Source] = []
  package var connect: [ConnectUsers] = []
  package var counts: [Count] = []
  /// The newest first.
  package var findings: [Finding] = []
  package var blocks: [Block] = []
  /// Including blocks that are not listed.
  package var blocked: Int = 0

  package init(at: Timestamp, view: BridgeView) { (self.at, self.view) = (at, view) }
}
