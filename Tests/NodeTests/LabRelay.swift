import Glibc
import MeshLab
import Synchronization
import Wire

/// A switch for the datagrams of a lab's nodes, which loses some of them. Each node advertises a port of it, so that all
/// that nodes send to each other comes through here; TCP does not, and a mesh that owns nothing needs none.
final class LabRelay {
  private struct Place: Equatable {
    var address: UInt32
    var port: UInt16
  }

  private struct Port {
    let socket: Int32
    let node: Place
    /// Of what the node sends, in percent.
    var loss = 0
  }

  /// What its thread and its owner share.
  private final class Shared: Sendable {
    let ports = Mutex<[Port]>([])
    let isOver = Atomic(false)
    let lost = Atomic(0)
  }

  /// Until a new port is looked at, in milliseconds.
  private static let turn: Int32 = 20
  private let shared = Shared()
  private let thread: pthread_t

  init() throws(LabError) {
    thread = try LabThread.start { [shared] in LabRelay.run(shared) }
  }

  deinit {
    shared.isOver.store(true, ordering: .relaxed)
    pthread_join(thread, nil)
    for port in shared.ports.withLock({ $0 }) { close(port.socket) }
  }

  /// Where others reach the node at this port: a port of the same address.
  func port(for address: String, _ port: UInt16) throws(LabError) -> UInt16 {
    let number = UInt32(bigEndian: inet_addr(address))
    let handle = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    var name = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    guard handle >= 0, withSocketAddress(number, 0, { bind(handle, $0, $1) }) == 0,
      LabRelay.withName(&name, { getsockname(handle, $0, &length) }) == 0
    else { throw LabError("no port for the relay at \(address): \(String(cString: strerror(errno)))") }
    shared.ports.withLock { $0.append(Port(socket: handle, node: Place(address: number, port: port))) }
    return UInt16(bigEndian: name.sin_port)
  }

  /// From now on so many of a hundred datagrams that this node sends are lost.
  func lose(_ percent: Int, of member: Lab.Member) {
    let node = Place(address: UInt32(bigEndian: inet_addr(member.address)), port: member.port)
    shared.ports.withLock { ports in
      for index in ports.indices where ports[index].node == node { ports[index].loss = percent }
    }
  }

  /// Datagrams that it has lost so far.
  var lost: Int { shared.lost.load(ordering: .relaxed) }

  private static func run(_ shared: Shared) {
    var datagram = [UInt8](repeating: 0, count: 64 << 10)
    var chance: Chance = Chance(seed: 1)
    while !shared.isOver.load(ordering: .relaxed) {
      let ports = shared.ports.withLock { $0 }
      var waiting = ports.map { pollfd(fd: $0.socket, events: Int16(POLLIN), revents: 0) }
      guard poll(&waiting, nfds_t(waiting.count), turn) > 0 else { continue }
      for (port, state) in zip(ports, waiting) where state.revents != 0 {
        while let (count, source) = receive(port.socket, &datagram) {
          guard let sender = ports.first(where: { $0.node == source }) else { continue }
          guard chance.below(100) >= sender.loss else {
            shared.lost.wrappingAdd(1, ordering: .relaxed)
            continue
          }
          _ = withSocketAddress(port.node.address, port.node.port) { sendto(sender.socket, datagram, count, 0, $0, $1) }
        }
      }
    }
  }

  private static func receive(_ socket: Int32, _ datagram: inout [UInt8]) -> (count: Int, from: Place)? {
    var name = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let room = datagram.count
    let count = withName(&name) { recvfrom(socket, &datagram, room, Int32(MSG_DONTWAIT), $0, &length) }
    guard count >= 0 else { return nil }
    return (count, Place(address: UInt32(bigEndian: name.sin_addr.s_addr), port: UInt16(bigEndian: name.sin_port)))
  }

  private static func withName<Result>(
    _ name: inout sockaddr_in, _ body: (UnsafeMutablePointer<sockaddr>) -> Result
  ) -> Result {
    withUnsafeMutablePointer(to: &name) { $0.withMemoryRebound(to: sockaddr.self, capacity: 1, body) }
  }
}
