/// What a map-server has chosen for one connection. Each statement carries this, so any new session can run it.
package struct SessionSettings: Equatable, Sendable {
  static let countLimit: Int = 16
  static let sizeLimit: Int = 1_024

  /// From the client's handshake. The default is latin1.
  package var collation: UInt8 = 8
  /// Such as `SET NAMES gbk`, oldest first.
  package var statements: [[UInt8]] = []

  package init() {}

  /// Beyond the limits, a setting lasts only as long as its session.
  mutating func remember(_ statement: [UInt8]) {
    statements.removeAll { $0 == statement }
    if statements.count < SessionSettings.countLimit, statement.count <= SessionSettings.sizeLimit {
      statements.append(statement)
    }
  }

  /// A volunteer may choose only the character set.
  var ofVolunteer: SessionSettings {
    var safe = self
    safe.statements = statements.compactMap(SessionSettings.characterSet).suffix(1).map {
      Array("SET NAMES \($0)".utf8)
    }
    return safe
  }

  /// The name in `SET NAMES name`. It has only letters and digits.
  static func characterSet(in statement: [UInt8]) -> String? {
    let words = statement.prefix(64).split { !($0 | 32 >= 97 && $0 | 32 <= 122 || $0 &- 48 < 10) }
      .map { String(decoding: $0, as: UTF8.self).lowercased() }
    return words.count >= 3 && words.starts(with: ["set", "names"]) ? words[2] : nil
  }
}
