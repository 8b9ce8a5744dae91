import Control
import RathenaTree

/// What a session's account may do.
struct SessionRights {
  let account: AccountName
  private let lines: [String]

  init(_ session: MoveSession) throws(Fault) {
    account = AccountName(try session.value("SELECT CURRENT_USER()"))
    lines = try session.values("SHOW GRANTS")
  }

  /// It may create accounts, and objects in their names.
  var areUnlimited: Bool {
    lines.contains { $0.hasPrefix("GRANT ALL PRIVILEGES ON *.* ") && $0.contains(" WITH GRANT OPTION") }
  }

  /// Lets it read other accounts' routines.
  var routineGrant: String { "GRANT SELECT ON mysql.proc TO \(account.sql)".printable() }

  var includeSuper: Bool {
    lines.contains { $0.contains(" ON *.* ") && ($0.hasPrefix("GRANT ALL ") || $0.contains(" SUPER")) }
  }

  /// `nil` if the account has these rights on the whole database.
  func obstacle(needing rights: [String], on schema: String) -> Fault? {
    let scope = " ON \(Quoting.sqlName(schema)).* TO"
    let held = lines.compactMap { Grant($0)?.text(on: schema) }.filter { $0.hasSuffix(scope) }.flatMap {
      $0.trimmingPrefix("GRANT ").dropLast(scope.count).split(separator: ", ")
    }
    let missing = rights.filter { !held.contains($0[...]) }
    guard !missing.isEmpty, !held.contains("ALL PRIVILEGES") else { return nil }
    return .blocked(
      "the account \(account) lacks rights on the database \(schema)",
      "Run:  GRANT \(missing.joined(separator: ", "))\(scope) \(account.sql)")
  }
}
