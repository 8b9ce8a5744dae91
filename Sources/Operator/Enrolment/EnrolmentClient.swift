package import Control
import Glibc
package import SecureChannel
import SystemPackage
package import Wire

/// The new host's side of an enrolment.
package enum EnrolmentClient {
  private static let connectTime: Duration = .seconds(10)
  /// The inviter signs a year of certificates and writes them to disk.
  private static let answerTime: Duration = .seconds(60)

  /// Exchanges a request line for a welcome line.
  ///
  /// - Parameter isMember: this machine's node is in the mesh at present.
  package static func redeem(
    _ token: InvitationToken, request line: String, isMember: Bool, identity: Identity, arena: SecretArena,
    entropy: any Entropy
  ) throws(Fault) -> String {
    guard
      let handshake = EnrolmentHandshake(
        secret: token.secret, identity: identity, inviterKey: token.inviterKey, arena: arena, entropy: entropy),
      let request = handshake.request(line + (isMember ? EnrolmentHandshake.memberMark : ""), secret: token.secret)
    else { throw Fault(.tokenDamaged, ["reason": "the inviter's key in it is unusable"]) }
    switch try exchange(request, with: token.endpoint).flatMap(handshake.answer(inResponse:)) {
    case .welcome(let welcome): return welcome
    case .used: throw Fault(.tokenUsed)
    case .expired: throw Fault(.tokenExpired, ["time": "\(Timestamp(seconds: token.expiry))"])
    case .refused(let reason): throw Fault(.enrolmentRefused, ["reason": reason.printable(limit: 400)])
    case nil: throw Fault(.tokenUnknown, ["address": "\(token.endpoint)"])
    }
  }

  /// Returns `nil` if the other side closes the connection without a message.
  package static func exchange(_ request: [UInt8], with endpoint: Endpoint) throws(Fault) -> [UInt8]? {
    func unreachable(_ code: Int32) -> Fault {
      Fault(
        .inviterUnreachable, ["address": "\(endpoint)", "reason": "\(Errno(rawValue: code))"],
        notes: ["Either TCP port \(endpoint.port) is not open there, or the invitation was cancelled."])
    }
    var failure: Int32 = EINVAL
    let socket = FramedSocket.open(endpoint) { descriptor, address, size in
      failure = connect(descriptor, address, size) == 0 ? 0 : errno
      return failure == 0 || failure == EINPROGRESS
    }
    guard let socket else { throw unreachable(failure) }
    guard socket.wait(for: POLLOUT, upTo: connectTime) else { throw unreachable(ETIMEDOUT) }
    guard socket.send(request) else { throw unreachable(errno) }
    let deadline = ContinuousClock.now + answerTime
    while socket.wait(for: POLLIN, upTo: deadline - .now) {
      switch socket.receive() {
      case .incomplete: continue
      case .message(let response): return response
      case .broken: return nil
      }
    }
    throw unreachable(ETIMEDOUT)
  }
}
