import Configuration
import Control
import Enrolment
import Wire

/// Pasted text, tokens, stored invitations and the inviter's answers.
enum EnrolmentFuzz {
  static var seeds: [[UInt8]] {
    let (endpoint, key) = (Endpoint(ipv4: 0xc633_6404, port: 7_002), [UInt8](repeating: 7, count: 32))
    let token = InvitationToken(
      endpoint: endpoint, inviterKey: key, secret: key, network: NetworkID(rawValue: 1), networkName: "izlude",
      expiry: 1_800_000_000, profile: .wan)
    let address: [UInt8] = written(19) { $0.endpoint(endpoint) }
    let body: [UInt8] = address + [UInt8](repeating: 1, count: 74) + Array("\u{1}a\u{3}lan".utf8)
    let stored: [UInt8] = [UInt8](repeating: 1, count: 41) + address + [UInt8](repeating: 1, count: 160)
    let paste: String = "> “**\(token.text.prefix(70))\n> \(token.text.dropFirst(70))**”—mesh-invite-1: `x`"
    return [Array(token.text.utf8), Array(paste.utf8), body, stored, EnrolmentAnswer.refused(reason: "é").bytes]
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let input = [UInt8](bytes)
    for token in [
      try? InvitationToken(text: String(decoding: input, as: UTF8.self)), try? InvitationToken(body: input),
    ] {
      guard let token else { continue }
      precondition((try? InvitationToken(text: token.text)) == token)
      precondition((try? InvitationToken(text: "Use __\(token.text)__ now")) == token)
      keep("\(Timestamp(seconds: token.expiry))")
    }
    if let invitation = try? Invitation(bytes: input) {
      precondition((try? Invitation(bytes: invitation.bytes)) == invitation)
    }
    keep(EnrolmentAnswer(bytes: input)?.bytes.count ?? 0)
  }
}
