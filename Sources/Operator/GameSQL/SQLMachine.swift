/// Everything that this module needs from outside. `mesh-sql` implements it with sockets and threads, and tests with fakes.
package protocol SQLMachine: AnyObject {
  /// Monotonic milliseconds.
  var now: UInt64 { get }
  /// Never 0.
  func randomNumber() -> UInt64
  /// A session with the database that this host's tree names. It connects at its first job.
  func openSession(isLog: Bool) -> any SQLSession
  /// The same with the operator's database, at home. That is another one only if home has failover.
  func openOperatorSession(isLog: Bool) -> any SQLSession
  /// Whether the process waits for input, or is gone.
  func isAsleep(_ process: Int32) -> Bool
  func tell(_ report: ProxyReport)
}

extension SQLMachine {
  package func openOperatorSession(isLog: Bool) -> any SQLSession { openSession(isLog: isLog) }
}

package protocol SQLSession: AnyObject {
  /// Jobs run in order. `done` is called once, after this method has returned.
  func run(_ job: SQLJob, done: @escaping (SQLOutcome) -> Void)
  /// Takes effect after the last job.
  func close()
}

package struct SQLJob: Equatable, Sendable {
  package var statement: SQLStatement
  package var settings: SessionSettings
  /// The job depends on the one before, so it must not run on a new connection.
  package var continues: Bool
  package var ticket: Ticket?

  package init(_ statement: SQLStatement, settings: SessionSettings, continues: Bool = false, ticket: Ticket? = nil) {
    (self.statement, self.settings, self.continues, self.ticket) = (statement, settings, continues, ticket)
  }
}

/// A connection from a map-server.
package protocol SQLSocket: AnyObject {
  func send(_ bytes: [UInt8])
  func hangUp()
}

/// Serves one `SQLSocket`.
package protocol SQLSocketHandler: AnyObject {
  func received(_ bytes: UnsafeRawBufferPointer)
  func closed()
}
