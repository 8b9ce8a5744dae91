import Glibc
import Wire

/// What the kernel knows of this machine's TCP sockets.
enum LocalSockets {
  enum State: String {
    case established = "01"
    case listening = "0A"
  }

  /// Whether this user has such a socket. A probe would count against rAthena's limit on connections. It blocks.
  static func has(_ state: State, port: UInt16) -> Bool {
    guard let file = fopen("/proc/net/tcp", "re") else { return false }
    defer { fclose(file) }
    let hex = port.paddedHex.uppercased()
    var row = [CChar](repeating: 0, count: 256)
    while let text = fgets(&row, Int32(row.count), file) {
      guard strstr(text, ":\(hex) ") != nil else { continue }
      let fields = String(decoding: row.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self).split(
        separator: " ")
      if fields.count > 7, fields[1].hasSuffix(hex), fields[3] == state.rawValue, uid_t(fields[7]) == geteuid() {
        return true
      }
    }
    return false
  }

  /// Who has connected from `peer` to this port on 127.0.0.1. Nil if that socket is closed. See sock_diag(7).
  static func user(at peer: Endpoint, connectedTo port: UInt16) -> uid_t? {
    func bytes<Number: FixedWidthInteger>(_ numbers: Number...) -> [UInt8] { numbers.withUnsafeBytes { Array($0) } }
    let (sockDiag, byFamily, isRequest): (Int32, UInt16, UInt16) = (4, 20, 1)
    let kernel = socket(AF_NETLINK, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), sockDiag)
    guard kernel >= 0 else { return nil }
    defer { close(kernel) }
    let parts: [[UInt8]] = [
      bytes(UInt32(72)), bytes(byFamily, isRequest), bytes(UInt64(0)),  // nlmsghdr
      [UInt8(AF_INET), UInt8(IPPROTO_TCP), 0, 0], bytes(UInt32.max),  // inet_diag_req_v2
      bytes(peer.port.bigEndian, port.bigEndian), bytes(peer.ipv4.bigEndian, 0, 0, 0),
      bytes(INADDR_LOOPBACK.bigEndian, 0, 0, 0), bytes(0, UInt32.max, UInt32.max),
    ]
    let request = Array(parts.joined())
    var reply = [UInt8](repeating: 0, count: 88)
    guard send(kernel, request, request.count, 0) == request.count,
      recv(kernel, &reply, reply.count, Int32(MSG_DONTWAIT)) == reply.count
    else { return nil }
    func field<Number: BitwiseCopyable>(at offset: Int) -> Number {
      reply.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: Number.self) }
    }
    let (type, farPort, user, inode): (UInt16, UInt16, uid_t, UInt32) = (
      field(at: 4), field(at: 22), field(at: 80), field(at: 84)
    )
    // Without that socket, the kernel may name a listener. A closed socket has no inode, and seems to be root's.
    return type == byFamily && farPort == port.bigEndian && inode != 0 ? user : nil
  }
}
