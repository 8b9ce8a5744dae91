import KeyStore
import NodeRuntime
import SecureChannel
import SimKernel
import Wire
import WorldData

/// What outlasts a crash of a host: its keys, its clock and its disk.
final class SimulatedMachine {
  /// In milliseconds.
  static let fastDisk: ClosedRange<UInt64> = 1...40

  let index: Int
  let identity: NodeIdentity
  let clock: HostClock
  /// The node's folder. It has real files, except for the book and the worlds.
  let folder: String
  var storedBook: [UInt8] = []
  var worlds: WorldStore

  var diskDelay = SimulatedMachine.fastDisk
  /// Nil while the host is down.
  var node: SimulatedNode?

  init(_ index: Int, roles: Roles, trustClass: UInt8, in network: TestNetwork, under root: String, _ time: Timeline)
    throws
  {
    self.index = index
    folder = "\(root)/host\(index)"
    // The last write wins, so commands must be further apart than the clocks.
    let wallError = Int64(time.span(0...400)) - Int64(Nanoseconds.milliseconds(200))
    clock = HostClock(origin: time.span(1_000...1_000_000), wallError: wallError)
    let start = HostClock.worldBegins / 1_000_000_000 - 3_600
    try network.admit("host\(index)", into: folder, from: start, roles: roles, trustClass: trustClass)
    worlds = WorldStore(network: network.network.id) { _, _, _ in true }
    let files = KeyFiles(NodeFolder(folder), arena: network.arena)
    try PrivateFile.makeFolder(files.folder.data)
    identity = NodeIdentity(
      roster: Roster(network: network.network, identity: try files.identity()), arena: network.arena,
      renewals: files.renewals, first: try files.certificate())
  }

  var tree: String { folder + "/rathena" }
  var id: HostID { identity.host }
  var name: String { identity.first.name }
  var isOperators: Bool { identity.first.trustClass == 0 }
  var isHome: Bool { identity.first.roles.contains(.home) }
  var hasDoor: Bool { identity.first.roles.contains(.door) }
}
