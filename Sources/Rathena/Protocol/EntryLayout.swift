/// Where 2afd has the character.
///
/// A fork may put a description of the client's machine in front of it, which returns at the end of 2b02 and 2b05. Pandas
/// has 34 bytes there: the MAC address and the LAN address. The mesh carries them unread as the *device*.
package struct EntryLayout: Hashable, Sendable {
  package static let stock: EntryLayout = EntryLayout([:])
  /// The fields that all builds have.
  package static let headerSize: Int = 25
  package static let deviceLimit: Int = 128
  package static let starts: ClosedRange<Int> = headerSize...headerSize + deviceLimit

  private let start: Int
  private let characterSize: Int?

  package init(_ measured: [String: Int]) {
    start =
      measured[LinkDialect.startKey(Command.authAccepted)].flatMap { Self.starts.contains($0) ? $0 : nil }
      ?? Self.headerSize
    characterSize = measured["mmo_charstatus"]
  }

  /// The character ends the frame and repeats its account. That also finds it if the char-server's program has a device
  /// that its sources did not show.
  package func characterStart(in frame: Frame) -> Int {
    let account = try? frame.u32(at: 4)
    guard let size = characterSize, (try? frame.u32(at: start + 4)) != account else { return start }
    let other = frame.count - size
    return Self.starts.contains(other) && (try? frame.u32(at: other + 4)) == account ? other : start
  }
}
