import CMariaDB

/// A character set in which a client can speak to both MariaDB and MySQL. The raw value is its name in SQL.
package enum CodePage: String, Sendable {
  case armscii8, ascii, big5, binary, cp1250, cp1251, cp1256, cp1257, cp850, cp852, cp866, cp932, dec8, eucjpms, euckr
  case gb2312, gbk, geostd8, greek, hebrew, hp8, keybcs2, koi8r, koi8u, latin1, latin2, latin5, latin7, macce, macroman
  case sjis, swe7, tis620, ujis, utf8mb4

  /// From what follows `SET NAMES`. `nil` for an unknown name such as cp949, which leaves a session as it was.
  package init?(setting: String) {
    let name = String(setting.lowercased().split { !$0.isLetter && !$0.isNumber }.first ?? "")
    self.init(rawValue: ["utf8", "utf8mb3"].contains(name) ? "utf8mb4" : name)
  }

  /// What a client on this machine gets from that server if it chooses nothing.
  package init(defaultOf database: any DatabaseConnection) throws(DatabaseFailure) {
    var name = try database.rows("SELECT @@character_set_client").first?.first.flatMap(\.self) ?? ""
    // Any other answer means that the server overrules its clients.
    if name == CodePage.utf8mb4.rawValue { name = try CodePage.libraryDefault().name }
    guard let known = CodePage(setting: name) else { throw DatabaseFailure("the character set \(name) is unknown") }
    self = known
  }

  /// What a client on this machine asks for if it chooses nothing.
  package static func libraryDefault() throws(DatabaseFailure) -> (name: String, collation: UInt8?) {
    guard let session = mysql_init(nil) else { throw DatabaseFailure("no memory for a session") }
    defer { mysql_close(session) }
    let characters = session.pointee.charset.pointee
    return (String(cString: characters.csname), UInt8(exactly: characters.nr))
  }
}
