/// A request that a player has paid for in the same batch, so it must outlive the host as that save does.
///
/// "Paid requests" in `docs/internals/across-shards.md` has the rules.
package enum PaidRequest: Sendable {
  /// Of a mercenary, an elemental, a pet or a homunculus. Repeating it only leaves an unused row in the database.
  case creation
  /// Repeating it would double the attachments.
  case mail
  /// An offer or a bid. Repeating it would double the item or the zeny.
  case auction

  private static let creations: [UInt16] = [0x3070, 0x307c, 0x3080, 0x3090]

  package init?(_ command: UInt16) {
    switch command {
    case _ where PaidRequest.creations.contains(command): self = .creation
    case Command.sendMail: self = .mail
    case Command.openAuction, Command.bid: self = .auction
    default: return nil
    }
  }

  /// The request's command, if the extension announces a creation with this message.
  package static func creationCommand(announcedBy message: RelayMessage) -> UInt16? {
    guard message.topic == RelayTopic.answer.rawValue else { return nil }
    return creations.first { Command.mirrored($0) == message.body.withUnsafeBytes(Command.of) }
  }
}
