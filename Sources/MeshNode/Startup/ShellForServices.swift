package import EventLoop
package import Gossip
import NodeCore
package import NodeRuntime
import RathenaBridge
package import Wire
package import WorldData

extension Shell: ServiceShell {
  package var isEnding: Bool { ending.hasBegun }
  package var isClosing: Bool { ending.phase == .closing }
  package var bridgeHost: HostID? { roles.bridge }
  package var hasGame: Bool { rathena != nil }
  package var worldStore: WorldStore { worlds.store }
  package var newestOfferedWorld: UInt64? { worlds.newestOffered }
  package var awaitedJoinCount: Int { roles.awaitedJoins.count }
  package var isAtWar: Bool { roles.multiplexer?.isAtWar == true }
  #if MESH_PLANTED_BUGS
    package var planted: ServiceBugs { [] }
  #endif

  package func store(book: [UInt8], then done: @escaping () -> Void) {
    disk.keep(book, in: .book)
    disk.whenIdle(done)
  }
}

extension Loop: ServiceLoop {}
extension Lane: WorkLane {}
extension MemberView: MemberStatus {}
