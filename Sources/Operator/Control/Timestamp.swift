import Glibc

/// A moment of wall time, in nanoseconds since 1970 UTC (`Now.wall`). As text it is RFC 3339 in UTC with milliseconds,
/// `2026-05-04T20:14:03.250Z`: that is how every reply carries it.
package struct Timestamp: Hashable, Comparable, Sendable {
  package var nanoseconds: UInt64

  package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

  package init(seconds: UInt64) {
    let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
    nanoseconds = overflow ? .max : product
  }

  package static func < (left: Timestamp, right: Timestamp) -> Bool { left.nanoseconds < right.nanoseconds }

  /// Whole Unix seconds.
  package var seconds: UInt64 { nanoseconds / 1_000_000_000 }

  /// Seconds from `earlier` to this moment; 0 when `earlier` is later.
  package func seconds(since earlier: Timestamp) -> Double {
    nanoseconds <= earlier.nanoseconds ? 0 : Double(nanoseconds - earlier.nanoseconds) / 1e9
  }
}

/// A moment as the calendar and the clock on the wall show it.
package struct CalendarTime: Hashable, Sendable {
  package var year: Int
  package var month: Int
  package var day: Int
  package var hour: Int
  package var minute: Int
  package var second: Int

  /// `offset` is what the local clock is ahead of UTC, in seconds.
  package init(_ moment: Timestamp, offset: Int = 0) {
    var (seconds, time) = (Int(moment.seconds) + offset, tm())
    gmtime_r(&seconds, &time)
    (year, month, day) = (Int(time.tm_year) + 1_900, Int(time.tm_mon) + 1, Int(time.tm_mday))
    (hour, minute, second) = (Int(time.tm_hour), Int(time.tm_min), Int(time.tm_sec))
  }

  /// `2026-05-04`
  package var dateText: String { "\(digits(year, 4))-\(digits(month, 2))-\(digits(day, 2))" }
  /// `20:14:03`
  package var clockText: String { "\(digits(hour, 2)):\(digits(minute, 2)):\(digits(second, 2))" }

  private func digits(_ number: Int, _ width: Int) -> String {
    let text = String(number)
    return String(repeating: "0", count: max(0, width - text.count)) + text
  }
}

extension Timestamp: CustomStringConvertible, LosslessStringConvertible {
  package var description: String {
    let time = CalendarTime(self)
    let milliseconds = String(nanoseconds / 1_000_000 % 1_000)
    let padded = String(repeating: "0", count: 3 - milliseconds.count) + milliseconds
    return "\(time.dateText)T\(time.clockText).\(padded)Z"
  }

  /// Reads RFC 3339: `2026-05-04T20:14:03Z`, with or without a fraction (finer than nanoseconds is cut), with `Z` or
  /// an offset `+02:00`. Years 1970 to 2400.
  package init?(_ text: String) {
    var rest = text.utf8[...]
    func number(_ width: Int) -> Int? {
      guard rest.count >= width else { return nil }
      var value = 0
      for byte in rest.prefix(width) {
        guard (0x30...0x39).contains(byte) else { return nil }
        value = value * 10 + Int(byte - 0x30)
      }
      rest = rest.dropFirst(width)
      return value
    }
    func skip(_ characters: String) -> Bool {
      guard let first = rest.first, characters.utf8.contains(first) else { return false }
      rest = rest.dropFirst()
      return true
    }
    guard let year = number(4), (1970...2400).contains(year), skip("-"), let month = number(2),
      (1...12).contains(month), skip("-"), let day = number(2), (1...31).contains(day), skip("Tt "),
      let hour = number(2), hour < 24, skip(":"), let minute = number(2), minute < 60, skip(":"),
      let second = number(2), second <= 60
    else { return nil }
    var fraction = 0
    if skip(".") {
      var unit = 100_000_000
      var digits = 0
      while let digit = number(1) {
        fraction += digit * unit
        unit /= 10
        digits += 1
      }
      guard (1...32).contains(digits) else { return nil }
    }
    var offset = 0
    if !skip("Zz") {
      let sign: Int
      if skip("+") { sign = 1 } else if skip("-") { sign = -1 } else { return nil }
      guard let hours = number(2), hours < 24, skip(":"), let minutes = number(2), minutes < 60 else { return nil }
      offset = sign * (hours * 3_600 + minutes * 60)
    }
    var time = tm()
    (time.tm_year, time.tm_mon, time.tm_mday) = (Int32(year - 1_900), Int32(month - 1), Int32(day))
    let seconds = timegm(&time) + hour * 3_600 + minute * 60 + second - offset
    guard rest.isEmpty, seconds >= 0 else { return nil }
    self.init(nanoseconds: UInt64(seconds) * 1_000_000_000 + UInt64(fraction))
  }
}

extension Timestamp: Codable {
  package init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    let text = try container.decode(String.self)
    guard let moment = Timestamp(text) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "not an RFC 3339 time: \(text)")
    }
    self = moment
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(description)
  }
}
