import Control
import EventLoop
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Passes requests that only the bridge or the steward can answer to that host, between class 0 hosts.
final class ForwardingService: Service {
  /// A client of another host's control socket.
  private final class RemoteClient: ControlRequester {
    let user: UInt32
    var isOpen: Bool = true
    private let deliver: (_ piece: [UInt8], _ isLast: Bool) -> Void

    init(user: UInt32, deliver: @escaping ([UInt8], Bool) -> Void) { (self.user, self.deliver) = (user, deliver) }

    func send(_ line: [UInt8], isLast: Bool) {
      guard isOpen else { return }
      isOpen = !isLast
      for start in stride(from: 0, to: line.count, by: ForwardedMessage.pieceSize) {
        deliver(Array(line[start...].prefix(ForwardedMessage.pieceSize)), isLast)
      }
    }

    func finish(_ line: [UInt8]) { send(line) }
  }

  unowned let shell: Shell
  /// Answers as if the client were here.
  weak var desk: ControlDesk?
  private var asked: [UInt64: (host: HostID, client: ControlConnection, line: [UInt8])] = [:]
  private var lastNumber: UInt64 = 0
  private var guests: [(host: HostID, number: UInt64, client: RemoteClient)] = []

  init(_ shell: Shell) { self.shell = shell }

  /// Returns the host that will answer. Nil: this host answers or refuses.
  func forward(_ request: any ServiceRequest, for client: ControlConnection) -> HostID? {
    // Two hosts that disagree about the bridge must not pass a request back and forth.
    guard !(client is RemoteClient), let host = place(of: request), host != identity.host, sharesBook(host),
      shell.linkedHosts.contains(host)
    else { return nil }
    let line = [UInt8](request.line().dropLast())
    guard line.count <= ForwardedMessage.pieceSize else { return nil }
    lastNumber += 1
    asked[lastNumber] = (host, client, [])
    send(.request(number: lastNumber, user: client.user, line: line), to: host)
    return host
  }

  private func place(of request: any ServiceRequest) -> HostID? {
    // Only the steward follows the players at another host's door.
    if let name = (request as? DrainRequest)?.host, (try? shell.host(named: name)) != identity.host {
      return shell.stewardship.stewardHost(seenBy: identity.host)
    }
    return type(of: request).isForBridge ? shell.roles.bridge : nil
  }

  func tick(_ count: UInt64) {
    guests.removeAll { !$0.client.isOpen }
    for (number, request) in asked where !request.client.isOpen {
      asked[number] = nil
      send(.cancel(number: number), to: request.host)
    }
  }

  func follow(_ event: NodeEvent) {
    if case .channel(.linkDown(let host)) = event { return lose(host) }
    guard let (host, bytes) = event.message(about: .control) else { return }
    switch bytes.withUnsafeBytes({ try? ForwardedMessage($0) }) {
    case .request(let number, let user, let line): serve(line, number: number, of: user, at: host)
    case .answer(let number, let isLast, let piece):
      guard let request = asked[number], request.host == host, request.line.count <= replyLineLimit else { return }
      let isWhole: Bool = piece.last == 0x0a
      asked[number] = isWhole && isLast ? nil : (host, request.client, isWhole ? [] : request.line + piece)
      if isWhole { request.client.send(request.line + piece, isLast: isLast) }
    case .cancel(let number):
      for guest in guests where (guest.host, guest.number) == (host, number) { guest.client.isOpen = false }
    case nil: break
    }
  }

  private func serve(_ line: [UInt8], number: UInt64, of user: UInt32, at host: HostID) {
    let client = RemoteClient(user: user) { [weak self] piece, isLast in
      self?.send(.answer(number: number, isLast: isLast, piece: piece), to: host)
    }
    do throws(Fault) {
      guard guests.count < ControlSocket.connectionLimit else {
        throw Fault(.tooManyClients, ["limit": "\(ControlSocket.connectionLimit)"])
      }
      if case .line(let answer)? = try desk?.answer(ControlRequest.decode(line), for: client) {
        return client.send(answer)
      }
      guests.append((host, number, client))
    } catch {
      client.send(error.line())
    }
  }

  private func lose(_ host: HostID) {
    for guest in guests where guest.host == host { guest.client.isOpen = false }
    for (number, request) in asked where request.host == host {
      asked[number] = nil
      let reason: String = "its link has ended, so a change may or may not have been made"
      request.client.send(Fault(.badReply, ["socket": name(of: host), "reason": reason]).line())
    }
  }

  private func send(_ message: ForwardedMessage, to host: HostID) { send(message.bytes, about: .control, to: host) }
}
