import Wire

/// A request that costs a player something if it or its answer is lost, so it must outlive the host as a save does.
///
/// "Paid requests" in `docs/design/bridge.md` has the rules.
package enum PaidRequest: Sendable {
  /// Of a mercenary, an elemental, a pet or a homunculus. Repeating it only leaves an unused row in the database.
  case creation
  /// Of a pet or a homunculus. Repeating it changes nothing, but it must follow the companion's saves.
  case load
  /// Repeating it would double the attachments.
  case mail
  /// An offer or a bid. Repeating it would double the item or the zeny.
  case auction
  /// The char-server deletes an attachment before it answers.
  case attachment

  package static let (loadPet, loadHomunculus): (UInt16, UInt16) = (0x3081, 0x3091)
  private static let creations: [UInt16] = [0x3070, 0x307c, 0x3080, 0x3090]

  package init?(_ command: UInt16) {
    switch command {
    case _ where PaidRequest.creations.contains(command): self = .creation
    case PaidRequest.loadPet, PaidRequest.loadHomunculus: self = .load
    case Command.takeAttachment: self = .attachment
    case Command.sendMail: self = .mail
    case Command.openAuction, Command.bid: self = .auction
    default: return nil
    }
  }

  /// The bridge stores such a request, and repeats it until it has an answer.
  package var isForCompanion: Bool { self == .creation || self == .load }

  /// Whether the frame is a paid request, and the extension has announced it with one of these messages.
  package static func isAnnounced(_ frame: Frame, by messages: [RelayMessage]) -> Bool {
    guard !messages.isEmpty, PaidRequest(frame.command) != nil else { return false }
    // The load at another player's entry, if handed in later, could hatch a pet that is back in its egg.
    let character = frame.command == loadPet ? try? frame.subject().character : nil
    return messages.contains {
      $0.topic == RelayTopic.answer.rawValue && $0.body.withUnsafeBytes(Command.of) == Command.mirrored(frame.command)
        && $0.actor == character ?? $0.actor
    }
  }
}
