import Glibc
import MeshLab

/// A loopback port that takes one connection, and then that connection. No call waits.
final class LinkSocket {
  let port: UInt16
  private(set) var isClosed: Bool = false
  private var descriptor: Int32
  private var isListening: Bool = true
  private var unsent: [UInt8] = []

  /// Listens in the calling thread's network namespace.
  init() throws {
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    let isBound = withUnsafeMutableBytes(of: &address) { bytes in
      var size = socklen_t(bytes.count)
      let place = bytes.assumingMemoryBound(to: sockaddr.self).baseAddress
      return bind(listener, place, size) == 0 && getsockname(listener, place, &size) == 0
    }
    (descriptor, port) = (listener, UInt16(bigEndian: address.sin_port))
    guard isBound, listen(listener, 1) == 0 else {
      throw LabError("cannot listen for a map-server: \(String(cString: strerror(errno)))")
    }
  }

  deinit { if !isClosed { close(descriptor) } }

  var interest: pollfd {
    pollfd(fd: isClosed ? -1 : descriptor, events: Int16(POLLIN | (unsent.isEmpty ? 0 : POLLOUT)), revents: 0)
  }

  /// The bytes leave at the next `flush`.
  func send(_ bytes: [UInt8]) { unsent += bytes }

  /// A failure shows in `receive`, after the bytes that the peer has still sent.
  func flush() {
    guard !unsent.isEmpty, !isClosed else { return }
    let count = Glibc.send(descriptor, unsent, unsent.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
    if count > 0 { unsent.removeFirst(count) }
  }

  /// Returns some of what has arrived, and closes the connection at its end.
  func receive() -> [UInt8] {
    if isListening { acceptConnection() }
    guard !isListening, !isClosed else { return [] }
    return [UInt8](unsafeUninitializedCapacity: 64 << 10) { buffer, size in
      let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
      size = max(0, count)
      guard count == 0 || count < 0 && errno != EAGAIN && errno != EINTR else { return }
      close(descriptor)
      isClosed = true
    }
  }

  private func acceptConnection() {
    let connection = accept(descriptor, nil, nil)
    guard connection >= 0 else { return }
    _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
    var yes: Int32 = 1
    setsockopt(connection, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, socklen_t(MemoryLayout<Int32>.size))
    close(descriptor)
    (descriptor, isListening) = (connection, false)
  }
}
