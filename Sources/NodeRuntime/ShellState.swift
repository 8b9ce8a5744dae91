import EventLoop
package import Logging
package import Wire

/// Where the node tells what happens.
package final class NodeOutput {
  package let events: EventLog = EventLog()
  package let notice: ServiceNotice = ServiceNotice()
  package let log: Logger = Logger(label: "mesh")
  package let audit: AuditLog
  package var control: ControlSocket?

  init(audit: AuditLog) { self.audit = audit }
}

/// Where the peers are, and where they see this host.
package final class PeerAddresses {
  package let lookup: PeerSource
  package var hellos: HelloLedger = HelloLedger()
  package var sightings: Sightings = Sightings()
  /// With `network.advertise`.
  package var watch: AddressWatch?
  /// The same. Another host would take the spare port for its endpoint.
  var sparePort: SparePort?

  init(lookup: PeerSource) { self.lookup = lookup }
}

package struct Lifetime {
  package let startedAt: Now = SystemClock.now
  /// When the node began to take part in the mesh, `Now.monotonic`.
  package var liveAt: UInt64?
}
