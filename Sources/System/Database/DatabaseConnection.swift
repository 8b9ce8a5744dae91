/// One open connection to a database. Values travel as text; the columns give them their types.
package protocol DatabaseConnection: AnyObject {
  var dialect: Dialect { get }
  /// Begins a transaction, if the database is still there.
  func begin() throws(DatabaseFailure)
  /// One statement without values, which gives nothing back.
  func execute(_ statement: String) throws(DatabaseFailure)
  /// The same with values for its question marks; prepared at its first use.
  func execute(_ statement: String, _ values: [String?]) throws(DatabaseFailure)
  func rows(_ query: String) throws(DatabaseFailure) -> [[String?]]
  /// After this nothing else may be called.
  func close()
}

/// What a database answered, or why it did not.
package struct DatabaseFailure: Error, Hashable, CustomStringConvertible {
  package var description: String
  package init(_ description: String) { self.description = description }
}

/// In what statements differ.
package enum Dialect: CaseIterable, Sendable { case sqlite, mariadb }
