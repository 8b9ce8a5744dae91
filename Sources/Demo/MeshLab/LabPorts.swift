package import Glibc
import Synchronization

/// Gives out ports of 127.0.0.1, each once.
struct LabPorts {
  /// Of labs in tests: below the ports that the kernel gives to outgoing connections, so that nobody takes one between this
  /// look and a node's start.
  private static let quiet: ClosedRange<UInt16> = 17_000...32_000
  /// How often this process has looked there.
  private static let looks = Mutex<UInt32>(0)

  private var left: ClosedRange<UInt16>
  /// Only for a given range, in which all labs begin at the same port.
  private let claims: LabPortClaims?

  /// - Parameter range: `nil`: where processes seldom meet, and labs of one process neither.
  init(_ range: ClosedRange<UInt16>?) {
    left = range ?? LabPorts.quiet
    claims = range == nil ? nil : LabPortClaims()
    guard range == nil else { return }
    let earlier = LabPorts.looks.withLock { count in
      defer { count += 1 }
      return count
    }
    let offset = (UInt32(bitPattern: getpid()) &* 37 &+ earlier &* 400) % 11_000
    left = left.lowerBound + UInt16(offset)...left.upperBound
  }

  /// The first of `count` neighbouring ports that are free for UDP and TCP now.
  mutating func take(_ count: UInt16 = 1) throws(LabError) -> UInt16 {
    while left.count > count {
      let wanted = left.lowerBound..<left.lowerBound + count
      let busy = wanted.last { !claim($0) || !LabPorts.isFree($0, SOCK_DGRAM) || !LabPorts.isFree($0, SOCK_STREAM) }
      left = (busy.map { $0 + 1 } ?? wanted.upperBound)...left.upperBound
      if busy == nil { return wanted.lowerBound }
    }
    throw LabError("no \(count) neighbouring ports up to \(left.upperBound) are free on 127.0.0.1")
  }

  /// Returns false if another lab has the port.
  func claim(_ port: UInt16) -> Bool { claims?.claim(port) ?? true }

  /// Neither this port nor any below it is given out.
  mutating func pass(_ port: UInt16) { left = min(max(port + 1, left.lowerBound), left.upperBound)...left.upperBound }

  private static func isFree(_ port: UInt16, _ type: __socket_type) -> Bool {
    let handle = socket(AF_INET, Int32(type.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard handle >= 0 else { return false }
    defer { close(handle) }
    // As the nodes do it: ended connections do not keep a port.
    var yes: Int32 = 1
    if type == SOCK_STREAM { setsockopt(handle, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size)) }
    return withSocketAddress(0x7f00_0001, port) { bind(handle, $0, $1) == 0 }
  }
}

/// Of IPv4; both in the machine's order of bytes.
package func withSocketAddress<Result>(
  _ address: UInt32, _ port: UInt16, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
) -> Result {
  var name = sockaddr_in()
  name.sin_family = sa_family_t(AF_INET)
  name.sin_port = port.bigEndian
  name.sin_addr.s_addr = address.bigEndian
  return withUnsafePointer(to: &name) {
    $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
  }
}
