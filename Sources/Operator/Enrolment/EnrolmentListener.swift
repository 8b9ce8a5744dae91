package import Control
import Glibc
import SystemPackage
package import Wire

/// The inviter's TCP port. It sends nothing before a request has been accepted.
package final class EnrolmentListener {
  /// The enrolment port is this far above the mesh port.
  package static let portOffset: UInt16 = 2
  /// A new connection replaces the oldest one beyond this number, so idle connections cannot keep a host out.
  private static let connectionLimit: Int = 64
  private static let requestTime: Duration = .seconds(5)

  private let listener: FramedSocket
  private var connections: [(socket: FramedSocket, deadline: ContinuousClock.Instant)] = []

  package init(on endpoint: Endpoint) throws(Fault) {
    var failure: Int32 = EINVAL
    let listener = FramedSocket.open(endpoint) { descriptor, address, size in
      var yes: Int32 = 1
      setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
      let isListening = bind(descriptor, address, size) == 0 && listen(descriptor, 128) == 0
      failure = errno
      return isListening
    }
    guard let listener else {
      throw Fault(.portInUse, ["address": "\(endpoint) (invitations)", "reason": "\(Errno(rawValue: failure))"])
    }
    self.listener = listener
  }

  /// Waits up to a second, and answers the requests that are complete. A response of `nil` closes the connection.
  package func serve(respond: ([UInt8]) -> [UInt8]?) {
    var entries = (connections.map(\.socket) + [listener]).map {
      pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0)
    }
    poll(&entries, nfds_t(entries.count), 1_000)
    let now = ContinuousClock.now
    connections = zip(connections, entries).compactMap { connection, entry in
      switch entry.revents == 0 ? .incomplete : connection.socket.receive() {
      case .incomplete: return now < connection.deadline ? connection : nil
      case .message(let request):
        if let response = respond(request) { _ = connection.socket.send(response) }
        return nil
      case .broken: return nil
      }
    }
    let descriptor = accept(listener.descriptor, nil, nil)
    guard descriptor >= 0 else { return }
    _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    if connections.count == EnrolmentListener.connectionLimit { connections.removeFirst() }
    connections.append((FramedSocket(descriptor), .now + EnrolmentListener.requestTime))
  }
}
