import Control
import RathenaTree

/// An account of a database server, or a role.
package struct AccountName: Codable, Hashable, Comparable, Sendable, CustomStringConvertible {
  static let everybody: AccountName = AccountName(user: "PUBLIC", host: "")

  package let user: String
  /// Empty for a role.
  package let host: String

  package var description: String { (isRole ? user : "\(user)@\(host)").printable() }
  var isRole: Bool { host.isEmpty }
  var sql: String { Quoting.sqlName(user) + (isRole ? "" : "@" + Quoting.sqlName(host)) }

  package static func < (left: AccountName, right: AccountName) -> Bool {
    (left.user, left.host) < (right.user, right.host)
  }
}

extension AccountName {
  /// - Parameter text: `user@host`, as in `information_schema`.
  package init(_ text: String) {
    let end = text.lastIndex(of: "@") ?? text.endIndex
    self.init(user: String(text[..<end]), host: String(text[end...].dropFirst()))
  }

  init(quoted text: String) {
    let parts = text.splitOutsideQuotes(at: "@").map(\.unquoted)
    self.init(user: parts[0], host: parts.dropFirst().first ?? "")
  }
}

/// A line of `SHOW GRANTS`.
struct Grant {
  /// One privilege, or all, on a database or on one of its objects.
  struct Right: Hashable {
    fileprivate let privilege: String
    fileprivate let database: String
    /// `*` for the whole database.
    fileprivate let object: String

    var text: String { "\(privilege) ON \(database).\(object)" }

    func includes(_ other: Right) -> Bool {
      let whole: String = other.privilege.splitOutsideQuotes(at: "(")[0]
      return database == other.database && ["*", other.object].contains(object)
        && ["ALL PRIVILEGES", other.privilege, whole].contains(privilege)
    }
  }

  private static let databasePrivileges: Set<String> = [
    "ALL PRIVILEGES", "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "REFERENCES", "INDEX", "ALTER",
    "CREATE TEMPORARY TABLES", "LOCK TABLES", "EXECUTE", "CREATE VIEW", "SHOW VIEW", "CREATE ROUTINE", "ALTER ROUTINE",
    "EVENT", "TRIGGER", "DELETE HISTORY", "SHOW CREATE ROUTINE",
  ]

  let grantee: AccountName
  /// Up to the grantee.
  private var words: [String]

  init?(_ line: String) {
    let all = line.splitOutsideQuotes(at: " ")
    guard let end = all.dropLast().firstIndex(where: { $0 == "TO" || $0 == "FOR" }), end > 1, all[0] != "REVOKE",
      all[1] != "USAGE"
    else { return nil }
    (grantee, words) = (AccountName(quoted: all[end + 1]), Array(all[...end]))
  }

  /// The statement without its grantee.
  var text: String { words.joined(separator: " ") }
  var role: AccountName? { words.contains("ON") ? nil : AccountName(quoted: subject) }
  private var subject: String { words[words.count - 2] }
  private var scope: [String] { subject.splitOutsideQuotes(at: ".") }

  var coversDatabases: Bool { scope.last == "*" }

  /// A server keeps the rights on tables and columns that were dropped, but refuses to grant them.
  ///
  /// - Parameter columns: in lower case, by database and table. Other databases than theirs are not checked.
  func withoutDropped(_ columns: [String: [String: Set<String>]]) -> [Grant] {
    guard scope.count == 2, !coversDatabases, words[words.count - 3] == "ON", let tables = columns[scope[0].unquoted]
    else { return [self] }
    guard let present = tables[scope[1].unquoted] else { return [] }
    return separated(keeping: present.contains)
  }

  func rights(on database: String) -> [Right] {
    guard text(on: database) != nil else { return [] }
    var plain = self
    // Without the word FUNCTION or PROCEDURE.
    plain.words = words.prefix { $0 != "ON" } + ["ON"] + words.suffix(2)
    return plain.separated { _ in true }.map { $0.words[1] }
      .filter { !coversDatabases || Grant.databasePrivileges.contains($0) }
      .map { Right(privilege: $0, database: database, object: scope[1].unquoted) }
  }

  /// The server does not run `init_connect` for such an account.
  var skipsInitConnect: Bool {
    subject == "*.*" && privileges.contains(where: ["ALL PRIVILEGES", "SUPER", "CONNECTION ADMIN"].contains)
  }

  /// One grant for each privilege and column.
  private func separated(keeping isPresent: (String) -> Bool) -> [Grant] {
    // In `SELECT (a, b), INSERT`, each comma ends a right.
    var listed: String?
    return privileges.compactMap { item in
      let parts = item.splitOutsideQuotes(at: "(")
      if parts.count > 1 { listed = parts[0].splitOutsideQuotes(at: " ")[0] }
      defer { if item.hasSuffix(")") { listed = nil } }
      let column = parts[parts.count - 1].splitOutsideQuotes(at: ")")[0].unquoted
      guard listed == nil || isPresent(column.lowercased()) else { return nil }
      var single = self
      single.words = ["GRANT", listed.map { "\($0)(\(Quoting.sqlName(column)))" } ?? item] + words.suffix(3)
      return single
    }
  }

  private var privileges: [String] {
    words.dropFirst().dropLast(3).joined(separator: " ").splitOutsideQuotes(at: ",").map {
      String($0.trimmingPrefix(" "))
    }
  }

  func isLimited(to databases: [String]) -> Bool { databases.contains(scope[0].unquoted.replacing("\\_", with: "_")) }

  /// The part of `text` that concerns this database.
  func text(on database: String) -> String? {
    guard role == nil, scope.count == 2 else { return nil }
    guard scope[1] == "*" else { return scope[0].unquoted == database ? text : nil }
    guard scope[0] == "*" || Grant.matches(scope[0].unquoted[...], database[...]) else { return nil }
    let privileges = privileges.filter(Grant.databasePrivileges.contains)
    return privileges.isEmpty ? nil : "GRANT \(privileges.joined(separator: ", ")) ON \(Quoting.sqlName(database)).* TO"
  }

  /// SQL's `LIKE`.
  private static func matches(_ pattern: Substring, _ name: Substring) -> Bool {
    let rest = pattern.dropFirst()
    switch pattern.first {
    case nil: return name.isEmpty
    case "%": return (0...name.count).contains { matches(rest.drop { $0 == "%" }, name.dropFirst($0)) }
    case "\\": return rest.first == name.first && matches(rest.dropFirst(), name.dropFirst())
    case let first: return !name.isEmpty && (first == "_" || first == name.first) && matches(rest, name.dropFirst())
    }
  }
}

extension String {
  /// Never empty.
  func splitOutsideQuotes(at separator: Unicode.Scalar) -> [String] {
    var parts = [""]
    var quote: Unicode.Scalar?
    for scalar in unicodeScalars {
      if scalar == quote {
        quote = nil
      } else if quote == nil, "`'\"".unicodeScalars.contains(scalar) {
        quote = scalar
      }
      if quote == nil, scalar == separator {
        parts.append("")
      } else {
        parts[parts.count - 1].unicodeScalars.append(scalar)
      }
    }
    return parts
  }

  fileprivate var unquoted: String {
    guard let quote = first, "`'\"".contains(quote) else { return self }
    return String(dropFirst().dropLast()).replacing("\(quote)\(quote)", with: "\(quote)")
  }
}
