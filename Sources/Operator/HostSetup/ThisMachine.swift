package import Configuration
import Glibc
import SecureChannel
package import Wire

/// What a set-up derives from the machine on which it runs.
package struct ThisMachine {
  package let cores: Int
  package let memoryBytes: UInt64

  package init(cores: Int, memoryBytes: UInt64) { (self.cores, self.memoryBytes) = (cores, memoryBytes) }

  /// Home must be able to run all shards alone, and more than 12 spread the load no
  /// better. Forked shards cost little, so each of three small hosts can have one.
  package func shardCount(forks: Bool) -> Int {
    let (reserved, each): (UInt64, UInt64) = forks ? (500_000_000, 400_000_000) : (0, 2_000_000_000)
    return max(1, min(12, max(forks ? 3 : 1, 2 * cores), Int((max(memoryBytes, reserved) - reserved) / each)))
  }

  /// The `host_requirements` that this machine misses, with values that it meets. It already runs the game.
  /// Machines that are sold with the same memory report different amounts, so the value leaves a margin.
  package func lowered(_ requirements: Settings.HostRequirements) -> [(key: String, value: String)] {
    let tenths = min(15, memoryBytes / 125_000_000)
    return (cores < requirements.cpuCores ? [("host_requirements.min_cpu_cores", "1")] : [])
      + (memoryBytes < requirements.memoryBytes
        ? [("host_requirements.min_memory_gb", "\(tenths / 10).\(tenths % 10)")] : [])
  }

  /// The first label of the host name, as a valid name for the mesh.
  package static var name: String {
    var bytes = [CChar](repeating: 0, count: 256)
    gethostname(&bytes, bytes.count - 1)
    let label = bytes.map(UInt8.init(bitPattern:)).prefix { $0 != 0 && $0 != UInt8(ascii: ".") }.prefix(MeshName.limit)
    let valid = String(decoding: label, as: UTF8.self).lowercased().utf8.filter { MeshName.isValid([$0]) }
    return valid.isEmpty ? "host" : String(decoding: valid, as: UTF8.self)
  }

  /// The IPv4 address from which this machine would speak to a far one. Without a default route, it is the address from
  /// which it speaks to `peers`, or else its only one.
  package static func outgoingAddress(
    port: UInt16 = 0, peers: [Endpoint] = [], interfaces: [Endpoint] = HostAddresses.all(),
    route: (Endpoint) -> Endpoint? = source(towards:)
  ) -> Endpoint? {
    func isUsable(_ address: Endpoint) -> Bool { address.isIPv4 && [.privateRange, .global].contains(address.reach) }
    // 192.0.2.1 is an address for documents (RFC 5737).
    let targets = [Endpoint(ipv4: 0xc000_0201, port: 0)] + peers.filter(isUsable)
    let own = interfaces.filter(isUsable)
    return (targets.compactMap(route).first ?? (own.count == 1 ? own[0] : nil))?.withPort(port)
  }

  /// Nothing is sent: connecting a UDP socket only asks the routing table.
  package static func source(towards target: Endpoint) -> Endpoint? {
    let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    defer { if descriptor >= 0 { close(descriptor) } }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = UInt16(9).bigEndian
    address.sin_addr.s_addr = target.ipv4.bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let found = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        descriptor >= 0 && connect(descriptor, $0, size) == 0 && getsockname(descriptor, $0, &size) == 0
      }
    }
    return found ? Endpoint(ipv4: UInt32(bigEndian: address.sin_addr.s_addr), port: 0) : nil
  }
}
