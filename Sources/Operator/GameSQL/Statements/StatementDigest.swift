/// Tells whether two statements are the same, apart from the clock.
struct StatementDigest {
  private static let quoting: [UInt8] = Array(#"'"\"#.utf8)
  /// Each 0 stands for a digit.
  private static let timeOfDay: [UInt8] = Array("00:00:00".utf8)
  private static let unixTimeDigits: Int = 10
  // In seconds.
  private static let clockTolerance: UInt64 = 5
  /// A number that is further from the present is not taken for a time.
  private static let horizon: UInt64 = 400 * 86_400

  /// Without times of day and numbers that may be Unix times. It ignores quoting, which home changes for a volunteer.
  /// It is FNV-1a, and stored in the database.
  let hash: UInt64
  let times: [UInt64]
  private let sentAt: UInt64

  /// - Parameter sentAt: in Unix seconds.
  init(_ statement: SQLStatement, sentAt: UInt64) {
    func isDigit(_ byte: UInt8) -> Bool { byte &- 48 < 10 }
    var (rest, kept, times) = (statement.bytes(characterSet: "binary")[...], [UInt8](), [UInt64]())
    while let first = rest.first {
      let digits = rest.prefix(while: isDigit)
      if digits.count == StatementDigest.unixTimeDigits {
        times.append(digits.reduce(0) { $0 * 10 + UInt64($1 - 48) })
      } else if rest.starts(with: StatementDigest.timeOfDay, by: { $1 == 48 ? isDigit($0) : $0 == $1 }) {
        rest.removeFirst(StatementDigest.timeOfDay.count - digits.count)
      } else if !StatementDigest.quoting.contains(first) {
        kept += rest.prefix(max(1, digits.count))
      }
      rest.removeFirst(max(1, digits.count))
    }
    hash = kept.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    (self.times, self.sentAt) = (times, sentAt)
  }

  func matches(_ other: StatementDigest) -> Bool {
    func distance(_ one: UInt64, _ other: UInt64) -> UInt64 { max(one, other) - min(one, other) }
    let tolerance = distance(sentAt, other.sentAt) + StatementDigest.clockTolerance
    return hash == other.hash
      && times.elementsEqual(other.times) {
        distance($0, $1) <= (distance($0, sentAt) <= StatementDigest.horizon ? tolerance : 0)
      }
  }
}
