import EventLoop
import Glibc
import Wire

/// A non-blocking TCP socket that carries one message each way, after a 16-bit length.
final class FramedSocket {
  enum Reading {
    case incomplete
    case message([UInt8])
    /// Closed early, failed, or above the size limit.
    case broken
  }

  let descriptor: Int32
  private var received: [UInt8] = []

  init(_ descriptor: Int32) { self.descriptor = descriptor }

  deinit { close(descriptor) }

  /// Creates a socket and lets `attach` bind or connect it. Returns `nil` with `errno` set.
  static func open(_ endpoint: Endpoint, attach: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Bool) -> FramedSocket? {
    var hints = addrinfo()
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(endpoint.addressText, "\(endpoint.port)", &hints, &list) == 0, let first = list?.pointee else {
      errno = EINVAL
      return nil
    }
    defer { freeaddrinfo(list) }
    let type = first.ai_socktype | Int32(SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(first.ai_family, type, 0)
    guard descriptor >= 0 else { return nil }
    let opened = FramedSocket(descriptor)
    guard (try? endpoint.limitSegments(of: descriptor)) != nil else { return nil }
    return attach(descriptor, first.ai_addr, first.ai_addrlen) ? opened : nil
  }

  /// A message fits the send buffer of a new connection, so it is never sent in part.
  func send(_ message: [UInt8]) -> Bool {
    let frame = [UInt8(message.count & 0xff), UInt8(message.count >> 8)] + message
    return Glibc.send(descriptor, frame, frame.count, Int32(MSG_NOSIGNAL)) == frame.count
  }

  func receive() -> Reading {
    var chunk = [UInt8](repeating: 0, count: 2 + EnrolmentHandshake.messageLimit)
    let count = read(descriptor, &chunk, chunk.count)
    guard count > 0 else { return count < 0 && [EAGAIN, EINTR].contains(errno) ? .incomplete : .broken }
    received += chunk[..<count]
    guard received.count >= 2 else { return .incomplete }
    let size = Int(received[0]) | Int(received[1]) << 8
    guard size <= EnrolmentHandshake.messageLimit, received.count <= 2 + size else { return .broken }
    return received.count == 2 + size ? .message(Array(received.dropFirst(2))) : .incomplete
  }

  func wait(for event: Int32, upTo limit: Duration) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
    return limit > .zero && poll(&entry, 1, Int32(limit / .milliseconds(1))) > 0
  }
}
