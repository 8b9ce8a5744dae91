/// A branch of the bridge that only an unlucky order of events reaches. A long soak of the simulator must reach each.
package enum RareBranch: String, CaseIterable, Sendable {
  /// The char-server has answered a logout from before a pause, and the host has not resent its saves yet.
  case logoutAnsweredBeforeResend
  /// The host that has asked for a crossing has lost its link before the answer, and will ask again.
  case crossingAnsweredAfterItsLink
  /// The answer to a crossing was lost with the char-server's link, or with the previous bridge.
  case crossingGrantedWithoutAnswer, crossingTakenBack
  /// A mail without an answer was looked up in the database.
  case mailRepeated, mailLeftOut
  /// The answer with an attachment was lost, and the claim has replaced it.
  case attachmentGivenFromClaim
  /// A member has come back before the guild-bound items were taken.
  case boundItemsTakenAtEntry
  /// A queue was full, so a host has to resend.
  case backlogFull
}
