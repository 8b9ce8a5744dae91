import EventLoop
import Logging
import Wire

/// Where the node tells what happens.
final class NodeOutput {
  let events: EventLog = EventLog()
  let notice: ServiceNotice = ServiceNotice()
  let log: Logger = Logger(label: "mesh")
  let audit: AuditLog
  var control: ControlSocket?

  init(audit: AuditLog) { self.audit = audit }
}

/// Where the peers are, and where they see this host.
final class PeerAddresses {
  let lookup: PeerSource
  var hellos: HelloLedger = HelloLedger()
  var sightings: Sightings = Sightings()
  /// With `network.advertise`.
  var watch: AddressWatch?
  /// The same. Another host would take the spare port for its endpoint.
  var sparePort: SparePort?

  init(lookup: PeerSource) { self.lookup = lookup }
}

struct Lifetime {
  let startedAt: Now = SystemClock.now
  /// When the node began to take part in the mesh, `Now.monotonic`.
  var liveAt: UInt64?
}
