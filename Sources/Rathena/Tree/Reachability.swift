import Glibc
import SystemPackage

/// What can be told of an address by trying it.
package enum Reachability {
  /// In milliseconds.
  static let patience: Int32 = 2_000

  /// Whether it is one of this machine's own: nobody can listen at another one.
  package static func isHere(_ host: String) -> Bool {
    var hints = addrinfo()
    hints.ai_family = AF_INET
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, "0", &hints, &list) == 0, let first = list?.pointee else { return false }
    defer { freeaddrinfo(list) }
    let descriptor = socket(first.ai_family, first.ai_socktype, 0)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    return bind(descriptor, first.ai_addr, first.ai_addrlen) == 0
  }

  /// The first IPv4 address of a host name.
  package static func address(of host: String) -> UInt32? { addresses(of: host).first }

  private static func addresses(of host: String) -> [UInt32] {
    var hints = addrinfo()
    hints.ai_family = AF_INET
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &list) == 0, let first = list else { return [] }
    defer { freeaddrinfo(list) }
    return sequence(first: first) { $0.pointee.ai_next }.compactMap(\.pointee.ai_addr).map {
      UInt32(bigEndian: UnsafeRawPointer($0).loadUnaligned(as: sockaddr_in.self).sin_addr.s_addr)
    }
  }

  /// Whether this is a name with a loopback address. Installers write such a line for a machine's own name into
  /// `/etc/hosts`, while the name has its real address everywhere else. `localhost` means the same everywhere.
  package static func isLoopbackName(_ host: String) -> Bool {
    host != "localhost" && IPv4Range.number(host) == nil && addresses(of: host).contains(where: IPv4Range.loopback.contains)
  }

  /// Why nothing listens there, or `nil`: a connection is opened and closed again.
  package static func failure(host: String, port: UInt16) -> String? {
    var hints = addrinfo()
    hints.ai_family = AF_INET
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    let result = getaddrinfo(host, "\(port)", &hints, &list)
    guard result == 0, let first = list?.pointee else { return String(cString: gai_strerror(result)) }
    defer { freeaddrinfo(list) }
    let descriptor = socket(first.ai_family, first.ai_socktype | Int32(SOCK_NONBLOCK.rawValue), first.ai_protocol)
    guard descriptor >= 0 else { return reason(errno) }
    defer { close(descriptor) }
    if connect(descriptor, first.ai_addr, first.ai_addrlen) == 0 { return nil }
    guard errno == EINPROGRESS else { return reason(errno) }
    var entry = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    guard poll(&entry, 1, patience) > 0 else { return "no answer within \(patience / 1_000) s" }
    var failure: Int32 = 0
    var size = socklen_t(MemoryLayout<Int32>.size)
    getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size)
    return failure == 0 ? nil : reason(failure)
  }

  private static func reason(_ code: Int32) -> String { "\(Errno(rawValue: code))" }
}
