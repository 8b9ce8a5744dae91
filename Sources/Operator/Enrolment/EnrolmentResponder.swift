package import Control
package import SecureChannel
package import Wire

/// The keeper of the invitations and of the operator key.
package protocol EnrolmentAuthority {
  var invitations: [Invitation] { get }
  /// The member with these keys, as the inviter's node sees it.
  func member(with key: HostKey) -> (name: String, state: MemberState)?
  /// Returns a welcome line for an invitation that is not used up.
  func admit(_ request: AdmissionRequest, _ invitation: Invitation) throws(Fault) -> String
  /// Stores the used invitation. The welcome leaves only after that.
  func save(_ invitation: Invitation) throws(Fault)
}

/// Decides what the inviter answers. It has no socket and no clock.
package struct EnrolmentResponder {
  private let identity: Identity
  private let arena: SecretArena
  private let entropy: any Entropy

  package init(identity: Identity, arena: SecretArena, entropy: any Entropy) {
    (self.identity, self.arena, self.entropy) = (identity, arena, entropy)
  }

  /// Returns `nil` for anybody without a token.
  package func respond(to message: [UInt8], for inviter: some EnrolmentAuthority, now: UInt64) -> [UInt8]? {
    guard var invitation = inviter.invitations.first(where: { EnrolmentHandshake.isProven(message, by: $0.secret) }),
      let handshake = EnrolmentHandshake(
        secret: invitation.secret, identity: identity, inviterKey: nil, arena: arena, entropy: entropy),
      let line = handshake.line(inRequest: message)
    else { return nil }
    guard now < invitation.expiry else { return handshake.response(.expired) }
    guard let request = try? AdmissionRequest(line: line), request.key.exchange == handshake.peerKey else {
      return handshake.response(.refused(reason: "the request does not prove the host's keys"))
    }
    if let earlier = invitation.redemptions.first(where: { $0.host == request.key }) {
      return handshake.response(.welcome(earlier.welcome))
    }
    guard !invitation.isUsedUp else { return handshake.response(.used) }
    if let reason = refusal(of: request.key, isMember: line.hasSuffix(EnrolmentHandshake.memberMark), inviter) {
      return handshake.response(.refused(reason: reason))
    }
    do throws(Fault) {
      let welcome = try inviter.admit(request, invitation)
      invitation.redemptions.append(Invitation.Redemption(host: request.key, welcome: welcome))
      try inviter.save(invitation)
      return handshake.response(.welcome(welcome))
    } catch {
      return handshake.response(.refused(reason: error.evidence.first ?? error.sentence))
    }
  }

  /// A new certificate goes to whichever node runs with its keys. A clone cannot always tell that it is one.
  private func refusal(of key: HostKey, isMember: Bool, _ inviter: some EnrolmentAuthority) -> String? {
    let remedy: String = "remove the folders `keys` and `data` here, and repeat the command"
    switch inviter.member(with: key) {
    case (let name, .alive)? where !isMember:
      return "\(name) is running elsewhere with this machine's keys; if this is a clone of it, \(remedy)"
    case (let name, .revoked)?: return "this machine has the revoked keys of \(name); \(remedy)"
    default: return nil
    }
  }
}
