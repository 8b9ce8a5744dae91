import Wire

/// The same keys, store ids and salts in every run.
final class SeededEntropy: Entropy {
  private var chance: Chance

  init(seed: UInt64) { chance = Chance(seed: seed) }

  func fill(_ bytes: UnsafeMutableRawBufferPointer) {
    for offset in bytes.indices { bytes[offset] = UInt8(truncatingIfNeeded: chance.next()) }
  }
}
