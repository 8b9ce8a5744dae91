/// A branch of the bridge that only an unlucky order of events reaches. A long soak of the simulator must reach each.
package enum RareBranch: String, CaseIterable, Sendable {
  /// The char-server has answered a logout from before the bridge last stopped serving, and the host has not resent its saves yet.
  case logoutAnsweredBeforeResend
  /// The char-server is slow, so a player has entered from the cache.
  case entryAheadOfCharServer
  /// A mail without an answer was looked up in the database.
  case mailRepeated, mailLeftOut
  /// The answer with an attachment was lost, and the claim has replaced it.
  case attachmentGivenFromClaim
  /// A member has come back before the guild-bound items were taken.
  case boundItemsTakenAtEntry
  /// A queue was full, so a host has to resend.
  case backlogFull
}
