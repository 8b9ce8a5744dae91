import Hashing
package import SecureChannel
package import Wire

/// The values derived from a token's secret.
enum InvitationKeys {
  static let proofSize: Int = 16

  private static func hash(_ secret: [UInt8], _ label: StaticString, _ message: [UInt8] = [], size: Int) -> [UInt8] {
    secret.withUnsafeBytes { key in
      var hash = Blake2b(outputSize: size, key: key)
      hash.update(label)
      hash.update(message)
      return hash.finish()
    }
  }

  static func identifier(of secret: [UInt8]) -> String {
    Array(hash(secret, "mesh-enrol-id/1", size: 16).prefix(8)).hex
  }

  static func presharedKey(_ secret: [UInt8]) -> [UInt8] { hash(secret, "mesh-enrol-psk/1", size: 32) }

  /// Lets the inviter drop a stranger's message before any Diffie-Hellman operation.
  static func proof(_ secret: [UInt8], of message: [UInt8]) -> [UInt8] {
    hash(secret, "mesh-enrol-mac/1", message, size: proofSize)
  }
}

/// The inviter's answer to a host that holds a token.
package enum EnrolmentAnswer: Hashable, Sendable {
  case welcome(String)
  case used
  case expired
  /// The token stays valid.
  case refused(reason: String)

  package var bytes: [UInt8] {
    switch self {
    case .welcome(let line): [0] + line.utf8
    case .used: [1]
    case .expired: [2]
    case .refused(let reason): [3] + reason.utf8.prefix(400)
    }
  }

  package init?(bytes: [UInt8]) {
    let text = String(decoding: bytes.dropFirst(), as: UTF8.self)
    switch bytes.first {
    case 0: self = .welcome(text)
    case 1: self = .used
    case 2: self = .expired
    case 3: self = .refused(reason: text)
    default: return nil
    }
  }
}

/// One side of the single round trip of an enrolment: `Noise_IKpsk1_25519_ChaChaPoly_BLAKE2b`, with the hosts' own keys
/// and a pre-shared key from the token. The request carries a request line, the response an `EnrolmentAnswer`.
package struct EnrolmentHandshake {
  package static let messageLimit: Int = 2_048
  /// Follows the request line of a machine whose node is in the mesh. The line's parser ignores it.
  static let memberMark: String = "\n"
  private static let prologue: [UInt8] = Array("mesh-enrol/1".utf8)

  private let noise: NoiseHandshake

  /// - Parameter inviterKey: `nil` on the inviter's side.
  package init?(secret: [UInt8], identity: Identity, inviterKey: [UInt8]?, arena: SecretArena, entropy: any Entropy) {
    guard let pattern = HandshakePattern(named: "IKpsk1"),
      let key = InvitationKeys.presharedKey(secret).withUnsafeBytes({ arena.store($0) })
    else { return nil }
    let credentials = NoiseCredentials(staticKey: identity.exchange, remoteStatic: inviterKey, psks: [key])
    let noise = EnrolmentHandshake.prologue.withUnsafeBytes {
      try? NoiseHandshake(
        pattern, role: inviterKey == nil ? .responder : .initiator, prologue: $0, credentials: credentials,
        arena: arena,
        entropy: entropy)
    }
    guard let noise else { return nil }
    self.noise = noise
  }

  /// The X25519 key that the other side has proved to hold.
  var peerKey: [UInt8]? { noise.remoteStatic }

  package func request(_ line: String, secret: [UInt8]) -> [UInt8]? {
    write(Array(line.utf8)).map { $0 + InvitationKeys.proof(secret, of: $0) }
  }

  static func isProven(_ request: [UInt8], by secret: [UInt8]) -> Bool {
    let expected = InvitationKeys.proof(secret, of: Array(request.dropLast(InvitationKeys.proofSize)))
    return request.suffix(InvitationKeys.proofSize).withUnsafeBytes { given in
      expected.withUnsafeBytes { Sodium.equal(given, $0) }
    }
  }

  func line(inRequest request: [UInt8]) -> String? {
    read(Array(request.dropLast(InvitationKeys.proofSize))).map { String(decoding: $0, as: UTF8.self) }
  }

  func response(_ answer: EnrolmentAnswer) -> [UInt8]? { write(answer.bytes) }

  package func answer(inResponse response: [UInt8]) -> EnrolmentAnswer? {
    read(response).flatMap(EnrolmentAnswer.init(bytes:))
  }

  private func write(_ payload: [UInt8]) -> [UInt8]? {
    let message: [UInt8] = written(EnrolmentHandshake.messageLimit - InvitationKeys.proofSize) { writer in
      let isWritten = payload.withUnsafeBytes { (try? noise.write(payload: $0, into: &writer)) != nil }
      if !isWritten { writer.truncate(to: 0) }
    }
    return message.isEmpty ? nil : message
  }

  private func read(_ message: [UInt8]) -> [UInt8]? {
    var payload = [UInt8](repeating: 0, count: EnrolmentHandshake.messageLimit)
    let count = message.withUnsafeBytes { bytes in
      payload.withUnsafeMutableBytes { try? noise.finishReading(bytes, payload: $0) }
    }
    return count.map { Array(payload.prefix($0)) }
  }
}
