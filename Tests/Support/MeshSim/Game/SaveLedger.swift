import RathenaBridge
import RathenaProtocol
import StandIn

/// Finds saves that a bridge has acknowledged without writing them, although no later save has their content.
///
/// The fake map-servers stamp each save with its time. A stay begins with the stamp that it loads, so it lacks every save
/// that was made between that stamp and the entry.
struct SaveLedger {
  private struct Stay {
    let loaded: UInt32
    let began: UInt32
  }

  /// Both by character.
  private var stays: [UInt32: [Stay]] = [:]
  private var refused: [UInt32: [UInt32]] = [:]

  mutating func noteEntry(of character: UInt32, loading stamp: UInt32, at now: UInt32) {
    stays[character, default: []].append(Stay(loaded: stamp, began: now))
  }

  mutating func note(_ save: RefusedSave) {
    // A fenced map-server's saves are not acknowledged. Its successor hands in those that were committed.
    guard save.refusal != .staleReign, let character = save.character,
      let stamp = GameCharacter.stamp(ofSave: save.frame)
    else { return }
    refused[character, default: []].append(stamp)
  }

  /// - Parameter written: the characters in the database, after all players have left.
  func firstLoss(written: [UInt32: GameCharacter]) -> (character: UInt32, stamp: UInt32)? {
    for (character, stamps) in refused.sorted(by: { $0.key < $1.key }) {
      let lost = stamps.first { stamp in
        written[character]?.stamp ?? 0 < stamp
          || stays[character, default: []].contains { $0.loaded < stamp && stamp <= $0.began }
      }
      if let lost { return (character, lost) }
    }
    return nil
  }
}
