package import Configuration
package import Control
import Hashing
import SecureChannel
package import Wire

/// What `mesh-ctl invite` prints: a prefix, then base64url of the fields and a checksum.
package struct InvitationToken: Hashable, Sendable {
  package static let secretSize: Int = 32
  private static let word: String = "mesh-invite-"
  private static let prefix: String = word + "1:"
  private static let checksumSize: Int = 4
  /// The year 2500. Later times overflow a `Timestamp`.
  private static let latestExpiry: UInt64 = 16_725_225_600

  /// The inviter's enrolment port.
  package var endpoint: Endpoint
  /// The inviter's X25519 key.
  package var inviterKey: [UInt8]
  package var secret: [UInt8]
  package var network: NetworkID
  package var networkName: String
  /// In Unix seconds.
  package var expiry: UInt64
  package var profile: NetworkProfile

  package init(
    endpoint: Endpoint, inviterKey: [UInt8], secret: [UInt8], network: NetworkID, networkName: String, expiry: UInt64,
    profile: NetworkProfile
  ) {
    (self.endpoint, self.inviterKey, self.secret) = (endpoint, inviterKey, secret)
    (self.network, self.networkName, self.expiry) = (network, networkName, expiry)
    self.profile = profile
  }

  /// Names the invitation without revealing its secret.
  package var identifier: String { InvitationKeys.identifier(of: secret) }

  package var text: String {
    let body: [UInt8] = written(256) { writer in
      writer.endpoint(endpoint)
      writer.append(inviterKey)
      writer.append(secret)
      writer.u64(network.rawValue)
      writer.varint(expiry)
      // Flags, of which none is in use.
      writer.u8(0)
      for name in [networkName, profile.rawValue] {
        writer.u8(UInt8(name.utf8.count))
        writer.append(Array(name.utf8))
      }
    }
    return InvitationToken.prefix + Base64URL.text(of: body + InvitationToken.checksum(body))
  }

  /// Finds the token in a `PastedText`.
  package init(text: String) throws(Fault) {
    let line: String
    do {
      line = try PastedText(text).line(beginningWith: InvitationToken.prefix) {
        (try? InvitationToken(line: $0)) != nil
      }
    } catch {
      throw Fault(.tokenDamaged, ["reason": error.cause])
    }
    try self.init(line: line)
  }

  private init(line: String) throws(Fault) {
    func damaged(_ reason: String) -> Fault { Fault(.tokenDamaged, ["reason": reason]) }
    guard line.contains(InvitationToken.prefix) else {
      let isOtherVersion = line.split(separator: InvitationToken.word, omittingEmptySubsequences: false).dropFirst()
        .contains { $0.first?.isNumber == true && $0.drop(while: \.isNumber).first == ":" }
      throw damaged(
        isOtherVersion
          ? "it is from another version of mesh-ctl" : "the text has no word that starts with \(InvitationToken.prefix)"
      )
    }
    let bytes = Base64URL.bytes(of: line.utf8.dropFirst(InvitationToken.prefix.utf8.count)) ?? []
    let body = Array(bytes.dropLast(InvitationToken.checksumSize))
    guard line.hasPrefix(InvitationToken.prefix),
      bytes.suffix(InvitationToken.checksumSize).elementsEqual(InvitationToken.checksum(body))
    else {
      throw damaged("characters are missing, added or changed")
    }
    guard let token = try? InvitationToken(body: body) else { throw damaged("its content is invalid") }
    self = token
  }

  package init(body: [UInt8]) throws(WireError) {
    self = try body.reading { reader throws(WireError) in
      let (endpoint, key) = (try reader.endpoint(), Array(try reader.take(ExchangeKeyPair.keySize)))
      let (secret, network) = (Array(try reader.take(InvitationToken.secretSize)), try reader.u64())
      let (expiry, flags) = (try reader.varint(), try reader.u8())
      let name = try reader.take(Int(try reader.u8()))
      let profile = NetworkProfile(rawValue: String(decoding: try reader.take(Int(try reader.u8())), as: UTF8.self))
      guard MeshName.isValid(name), let profile, flags <= 1, expiry <= InvitationToken.latestExpiry,
        endpoint.reach != .unusable
      else { throw .invalid }
      return InvitationToken(
        endpoint: endpoint, inviterKey: key, secret: secret, network: NetworkID(rawValue: network),
        networkName: String(decoding: name, as: UTF8.self), expiry: expiry, profile: profile)
    }
  }

  private static func checksum(_ body: [UInt8]) -> [UInt8] {
    body.withUnsafeBytes { Digest(of: $0) }.withBytes { Array($0.prefix(checksumSize)) }
  }
}

extension [UInt8] {
  /// Decodes all of the bytes.
  func reading<Value>(_ body: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
    try withUnsafeBytes { bytes in
      Result { () throws(WireError) in
        var reader = Reader(bytes)
        let value = try body(&reader)
        try reader.expectEnd()
        return value
      }
    }.get()
  }
}
