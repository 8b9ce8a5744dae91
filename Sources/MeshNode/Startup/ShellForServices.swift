package import EventLoop
package import Gossip
import NodeCore
package import NodeRuntime
package import Wire

extension Shell: ServiceShell {
  package var isEnding: Bool { ending.hasBegun }
  package var isClosing: Bool { ending.phase == .closing }
  package var bridgeHost: HostID? { roles.bridge }
  package var hasGame: Bool { rathena != nil }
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
