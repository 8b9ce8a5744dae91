import Control
import Glibc
import SystemPackage

/// A local socket for code without an event loop. Reading and accepting never wait.
final class PolledSocket {
  private static let kind: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)

  let descriptor: Int32

  private init(_ descriptor: Int32) { self.descriptor = descriptor }

  deinit { close(descriptor) }

  static func pair() throws(Fault) -> (PolledSocket, PolledSocket) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, kind, 0, &ends) == 0 else { throw failure }
    return (PolledSocket(ends[0]), PolledSocket(ends[1]))
  }

  /// On a free port of 127.0.0.1.
  static func listen() throws(Fault) -> (socket: PolledSocket, port: UInt16) {
    let listener = PolledSocket(socket(AF_INET, kind | Int32(SOCK_NONBLOCK.rawValue), 0))
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let descriptor = listener.descriptor
    let isListening = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, size) == 0 && Glibc.listen(descriptor, 1) == 0 && getsockname(descriptor, $0, &size) == 0
      }
    }
    guard isListening else { throw failure }
    return (listener, UInt16(bigEndian: address.sin_port))
  }

  func accept() -> PolledSocket? {
    let accepted = Glibc.accept(descriptor, nil, nil)
    guard accepted >= 0 else { return nil }
    _ = fcntl(accepted, F_SETFD, FD_CLOEXEC)
    return PolledSocket(accepted)
  }

  /// Up to 1 MiB of what has arrived.
  func receive() -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: 1 << 20) { buffer, count in
      count = max(0, recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT)))
    }
  }

  /// Fails only if the other process has ended, which its status shows.
  func send(_ bytes: [UInt8]) { _ = Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) }

  private static var failure: Fault {
    Fault(.portInUse, ["address": "127.0.0.1", "reason": "\(Errno.last)"])
  }
}
