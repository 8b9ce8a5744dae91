import RathenaProtocol

/// Who had a character's data last: the reign that last let him in or saved him. It outlives his presence, so that a save that
/// comes late from before is known as such.
struct LastHolders {
  /// Characters of which the newest half of this is surely known. A late save comes within minutes, not after so many.
  static let limit = 262_144
  /// Of those that the next bridge is told of.
  static let keptLimit = 16_384

  private var newer: [UInt32: Reign] = [:]
  private var older: [UInt32: Reign] = [:]
  /// Characters that have left a map-server whose saves could still come.
  private(set) var kept: Set<UInt32> = []

  func holder(of character: UInt32) -> Reign? { newer[character] ?? older[character] }

  /// False when that was known.
  @discardableResult
  mutating func note(_ character: UInt32, _ reign: Reign) -> Bool {
    guard newer[character] != reign else { return false }
    if newer.count >= LastHolders.limit / 2, newer[character] == nil {
      older = newer
      newer = [:]
    }
    newer[character] = reign
    return true
  }

  /// False when there is no room.
  mutating func keep(_ character: UInt32) -> Bool {
    guard kept.count < LastHolders.keptLimit || kept.contains(character) else { return false }
    kept.insert(character)
    return true
  }

  mutating func takeKept(where isSettled: (UInt32) -> Bool) -> [UInt32] {
    let settled = kept.filter(isSettled)
    kept.subtract(settled)
    return settled.sorted()
  }
}
