import Glibc
import MeshLab
import RathenaProtocol

/// A client's TCP connection to one server, split into packets. No call waits.
final class GameConnection {
  let descriptor: Int32
  private(set) var isOpen: Bool = true
  private var cutter: FrameCutter
  private var unframed: Int
  private var unsent: [UInt8] = []

  /// - Parameters:
  ///   - source: the local IPv4 address; 0 leaves the choice to the kernel.
  ///   - unframed: bytes to skip first. A char-server starts with the bare account id.
  init(to server: LinkAddress, from source: UInt32, packets: FrameTable, unframed: Int = 0) throws {
    cutter = FrameCutter(table: packets)
    self.unframed = unframed
    descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = source.bigEndian
    let bound = withUnsafeBytes(of: address) {
      bind(descriptor, $0.assumingMemoryBound(to: sockaddr.self).baseAddress, socklen_t($0.count))
    }
    guard bound == 0 else { throw LabError("cannot bind a client's address: \(String(cString: strerror(errno)))") }
    var yes: Int32 = 1
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, socklen_t(MemoryLayout<Int32>.size))
    address.sin_port = server.port.bigEndian
    address.sin_addr.s_addr = server.ipv4.bigEndian
    let result = withUnsafeBytes(of: address) {
      connect(descriptor, $0.assumingMemoryBound(to: sockaddr.self).baseAddress, socklen_t($0.count))
    }
    guard result == 0 || errno == EINPROGRESS else {
      throw LabError("cannot connect to \(server): \(String(cString: strerror(errno)))")
    }
  }

  deinit { close(descriptor) }

  var wantsToWrite: Bool { !unsent.isEmpty }

  func send(_ packet: GamePacket) {
    unsent += packet.bytes
    flush()
  }

  func flush() {
    guard wantsToWrite else { return }
    let count = Glibc.send(descriptor, unsent, unsent.count, Int32(MSG_NOSIGNAL))
    if count >= 0 { unsent.removeFirst(count) } else if errno != EAGAIN && errno != EINTR { isOpen = false }
  }

  /// Returns the packets that have arrived, without waiting.
  func receive(ignoringOthers: Bool = false, record: ((UnsafeRawBufferPointer) -> Void)? = nil) throws -> [GamePacket] {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 120 << 10, alignment: 8)
    defer { buffer.deallocate() }
    let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
    guard count > 0 else {
      if count == 0 || errno != EAGAIN && errno != EINTR { isOpen = false }
      return []
    }
    let skipped = min(unframed, count)
    unframed -= skipped
    var packets: [GamePacket] = []
    let bytes = UnsafeRawBufferPointer(rebasing: buffer[skipped..<count])
    record?(bytes)
    try cutter.cut(bytes) {
      if !ignoringOthers || !GameConnection.showsUnit($0) { packets.append(GamePacket(bytes: Array($0))) }
    }
    return packets
  }

  /// The frequent packets of a street and a war. A `switch` would be slow in a build without optimisation.
  private static func showsUnit(_ packet: UnsafeRawBufferPointer) -> Bool {
    let id = Int(packet[0]) | Int(packet[1]) << 8
    return id >= 0x09fd && id <= 0x09ff || id == 0x0080 || id == 0x0088 || id == 0x01de || id == 0x08c8 || id == 0x0117
      || id == 0x0b1a || id == 0x07fb || id == 0x01d7 || id == 0x0229 || id == 0x0196 || id == 0x0983 || id == 0x09ca
      || id == 0x0120
  }
}
