package import Control
package import SecureChannel
package import Wire

/// The keeper of the invitations and of the operator key.
package protocol EnrolmentAuthority {
  var invitations: [Invitation] { get }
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
    do throws(Fault) {
      let welcome = try inviter.admit(request, invitation)
      invitation.redemptions.append(Invitation.Redemption(host: request.key, welcome: welcome))
      try inviter.save(invitation)
      return handshake.response(.welcome(welcome))
    } catch {
      return handshake.response(.refused(reason: error.evidence.first ?? error.sentence))
    }
  }
}
