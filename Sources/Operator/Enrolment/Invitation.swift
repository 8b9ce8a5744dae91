package import SecureChannel
package import Wire

/// The inviter's record of a token.
package struct Invitation: Hashable, Sendable {
  /// What the host's certificate will say.
  package struct Terms: Hashable, Sendable {
    package var roles: Roles
    package var trustClass: UInt8
    package var contributor: UInt32
    package var capacity: UInt16
    /// Of a certificate, in seconds.
    package var lifetime: UInt64
    /// No renewals are signed ahead.
    package var isLimited: Bool

    package init(
      roles: Roles, trustClass: UInt8, contributor: UInt32, capacity: UInt16, lifetime: UInt64, isLimited: Bool
    ) {
      (self.roles, self.trustClass, self.contributor) = (roles, trustClass, contributor)
      (self.capacity, self.lifetime, self.isLimited) = (capacity, lifetime, isLimited)
    }
  }

  package struct Redemption: Hashable, Sendable {
    package let host: HostKey
    /// Sent again if the same host repeats its request.
    package let welcome: String
  }

  package static let hostLimit: Int = 16
  package static let sizeLimit: Int = hostLimit * 2_048
  /// Between two redemptions. No welcome has it.
  private static let separator: UInt8 = 0x0a
  private static let domain: StaticString = "mesh-invitation/1"

  package let secret: [UInt8]
  /// In Unix seconds.
  package let expiry: UInt64
  /// The inviter's mesh port, for the welcome.
  package let peer: Endpoint
  package let terms: Terms
  /// How many hosts the token admits.
  package let hosts: Int
  package internal(set) var redemptions: [Redemption] = []
  /// The operator's, so that a file planted in the node's folder earns no certificate.
  private var signature: Signature = Signature()

  package init(secret: [UInt8], expiry: UInt64, peer: Endpoint, terms: Terms, hosts: Int, signer: OperatorSigner) {
    self.init(secret: secret, expiry: expiry, peer: peer, terms: terms, hosts: hosts)
    signature = statement.withUnsafeBytes { signer.sign(domain: Invitation.domain, $0) }
  }

  private init(secret: [UInt8], expiry: UInt64, peer: Endpoint, terms: Terms, hosts: Int) {
    (self.secret, self.expiry, self.peer, self.terms, self.hosts) = (secret, expiry, peer, terms, hosts)
  }

  package var identifier: String { InvitationKeys.identifier(of: secret) }
  package var isUsedUp: Bool { redemptions.count >= hosts }

  func isSigned(byOneOf operators: [OperatorKey]) -> Bool {
    statement.withUnsafeBytes { bytes in operators.contains { $0.verify(signature, domain: Invitation.domain, bytes) } }
  }

  private var statement: [UInt8] {
    written(Invitation.sizeLimit) { writer in
      writer.u8(UInt8(hosts))
      writer.append(secret)
      writer.u64(expiry)
      writer.endpoint(peer)
      writer.integer(terms.roles.rawValue)
      writer.u8(terms.trustClass)
      writer.u32(terms.contributor)
      writer.u16(terms.capacity)
      writer.u64(terms.lifetime)
      writer.u8(terms.isLimited ? 1 : 0)
    }
  }

  package var bytes: [UInt8] {
    written(Invitation.sizeLimit) { writer in
      writer.append(statement)
      writer.signature(signature)
      for (index, redemption) in redemptions.enumerated() {
        if index > 0 { writer.u8(Invitation.separator) }
        writer.hostKey(redemption.host)
        writer.append(Array(redemption.welcome.utf8))
      }
    }
  }

  package init(bytes: [UInt8]) throws(WireError) {
    self = try bytes.reading { reader throws(WireError) in
      let hosts = Int(try reader.u8())
      guard (1...Invitation.hostLimit).contains(hosts) else { throw .invalid }
      var invitation = Invitation(
        secret: Array(try reader.take(InvitationToken.secretSize)), expiry: try reader.u64(),
        peer: try reader.endpoint(),
        terms: Terms(
          roles: Roles(rawValue: try reader.integer()), trustClass: try reader.u8(), contributor: try reader.u32(),
          capacity: try reader.u16(), lifetime: try reader.u64(), isLimited: try reader.u8() != 0),
        hosts: hosts)
      invitation.signature = try reader.signature()
      while !reader.isAtEnd {
        let host: HostKey = try reader.hostKey()
        var welcome: [UInt8] = []
        while !reader.isAtEnd, case let byte = try reader.u8(), byte != Invitation.separator { welcome.append(byte) }
        guard !invitation.isUsedUp, welcome.count <= Welcome.lengthLimit, welcome.allSatisfy({ $0 < 0x80 }) else {
          throw .invalid
        }
        invitation.redemptions.append(Redemption(host: host, welcome: String(decoding: welcome, as: UTF8.self)))
      }
      return invitation
    }
  }
}
