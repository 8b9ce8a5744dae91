import RathenaProtocol
import Wire

/// The account variables that hold money. A variable without an entry is unknown.
package struct Balances: Hashable, Sendable {
  package enum Variable: String, CaseIterable, Sendable {
    case bank = "#BANKVAULT"
    case cash = "#CASHPOINTS"
    case kafra = "#KAFRAPOINTS"

    var asset: Asset { self == .bank ? .zeny : .cash }

    /// As the database compares names: ignoring case and trailing spaces.
    init?(_ field: UnsafeRawBufferPointer) {
      guard field.first == UInt8(ascii: "#") else { return nil }
      var name = field.prefix { $0 != 0 }
      while name.last == UInt8(ascii: " ") { name = name.dropLast() }
      let match = Variable.allCases.first {
        $0.rawValue.utf8.elementsEqual(name) { $0 == ((97...122).contains($1) ? $1 - 32 : $1) }
      }
      guard let match else { return nil }
      self = match
    }
  }

  private static let header: Int = 14
  /// Far above what rAthena accepts, and low enough for sums.
  private static let cap: Int64 = 1 << 40

  private var values: [Variable: Int64] = [:]

  package init() {}

  package subscript(variable: Variable) -> Int64? {
    get { values[variable] }
    set { values[variable] = newValue.map { min(max(0, $0), Balances.cap) } }
  }

  var isEmpty: Bool { values.isEmpty }
  var isComplete: Bool { values.count == Variable.allCases.count }

  /// Reads a 3804. Known values stay: they are at least as new as the answer.
  mutating func learn(_ frame: Frame) throws(WireError) {
    var reader = Reader(frame.bytes)
    _ = try reader.take(12)
    let (endedScope, isText, count) = (try reader.u8(), try reader.u8() != 0, try reader.u16())
    for _ in 0..<(isText ? 0 : count) {
      let variable = Variable(try reader.take(Int(try reader.u8())))
      let (index, value) = (try reader.u32(), try reader.integer(as: Int64.self))
      if let variable, index == 0, self[variable] == nil { self[variable] = value }
    }
    // The last frame of the account's scope: rAthena does not store zeros.
    if endedScope == 2 { for variable in Variable.allCases where self[variable] == nil { self[variable] = 0 } }
  }

  /// The values that a 3004 sets.
  init(changedBy frame: Frame) throws(WireError) {
    try Balances.forEachEntry(of: frame) { _, change in
      if let change { self[change.variable] = change.value }
    }
  }

  /// A 3004 that sets these values, after the other variables of `original`.
  func frame(for player: PlayerKey, replacing original: Frame? = nil) throws(WireError) -> [UInt8] {
    var body: [UInt8] = []
    var count: UInt16 = 0
    if let original {
      try Balances.forEachEntry(of: original) { entry, change in
        guard change == nil else { return }
        body += entry
        count += 1
      }
    }
    for variable in Variable.allCases {
      guard let value = self[variable] else { continue }
      count += 1
      body += written(32) {
        $0.u8(UInt8(variable.rawValue.utf8.count + 1))
        $0.append(Array(variable.rawValue.utf8) + [0])
        $0.u32(0)
        $0.u8(value == 0 ? 1 : 0)
        if value != 0 { $0.integer(value) }
      }
    }
    guard let size = UInt16(exactly: Balances.header + body.count) else { throw .tooLarge }
    return written(Int(size)) {
      $0.u16(Command.saveRegistry)
      $0.u16(size)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u16(count)
      $0.append(body)
    }
  }

  private static func forEachEntry(
    of frame: Frame, _ body: (UnsafeRawBufferPointer, (variable: Variable, value: Int64)?) -> Void
  ) throws(WireError) {
    try VariableChange.forEach(in: frame.bytes) { change in
      guard let variable = Variable(change.name), let value = change.number, change.index == 0 else {
        return body(change.entry, nil)
      }
      body(change.entry, (variable, value))
    }
  }
}
