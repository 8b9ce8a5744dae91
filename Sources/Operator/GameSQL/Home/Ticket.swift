/// Tells a session to keep a statement's receipt in the database, where it outlives home's programs and is replicated.
///
/// A session that finds a receipt gives its answer. It then runs a read for its effects on the session, and
/// `SQLOutcome.echo` in place of a write.
///
/// A write can run twice if the database stops between a MyISAM write and its receipt. If home loses its memory while
/// the script waits, so can a MyISAM write that goes step by step or in the script's open transaction, a write under
/// `LOCK TABLES` or without rights on the table of receipts, and one whose receipt is over a day old.
package struct Ticket: Equatable, Sendable {
  package struct Key: Hashable, Sendable {
    package let source: UInt64
    /// The hash of `StatementDigest`.
    package let statement: UInt64
    package let isOfVolunteer: Bool
  }

  package static let table: String = "p2p_receipts"
  /// Of the answers that one write stores, in bytes. In hexadecimal, they fit into the smallest usual packet limit.
  package static let sizeLimit: Int = 256 << 10

  package let key: Key
  package let isWrite: Bool
  /// An earlier attempt may have run. Even without this, a write does not run if its own key has a receipt.
  package let isRepeated: Bool
  /// The receipt of a host of the other class counts too. A volunteer could leave an outdated answer to a read on purpose.
  package let trustsBothClasses: Bool
  /// The turn's answers since its last write. They are stored with this one, which may change what they have read.
  package var earlier: [Key: SQLOutcome] = [:]
}
