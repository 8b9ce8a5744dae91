/// Rounded down, to 1 to 9 decimals.
package func seconds(_ nanoseconds: UInt64, decimals: Int = 3) -> String {
  "\(nanoseconds / 1_000_000_000).\(padded(String(nanoseconds % 1_000_000_000), to: 9).prefix(decimals))"
}

package func hexadecimal(_ value: UInt64) -> String { padded(String(value, radix: 16), to: 16) }

private func padded(_ digits: String, to count: Int) -> String {
  String(repeating: "0", count: count - digits.count) + digits
}
