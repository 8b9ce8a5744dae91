import Hashing
import Synchronization

/// Answers hosts from the serving bridge's store. Blocks.
package final class ReleaseSource: Sendable {
  private struct Offer {
    let world: UInt64
    let signed: SignedRelease
  }

  private let store: ReleaseStore
  /// All hosts ask for the same release, which is verified once.
  private let offer: Mutex<Offer?> = Mutex(nil)

  package init(_ store: ReleaseStore) { self.store = store }

  /// `nil` for a message that is no question.
  package func answer(_ question: FileMessage) -> FileMessage? {
    switch question {
    case .wantRelease(let number, let world, let rules):
      let known = offer.withLock { $0?.world == world && $0?.signed.release.rules == rules ? $0?.signed : nil }
      guard let signed = known ?? store.release(forWorld: world, rules: rules) else { return .missing(number: number) }
      offer.withLock { $0 = Offer(world: world, signed: signed) }
      return .release(number: number, signed.address, size: signed.bytes.count)
    case .wantPieces(let number, let pieces):
      var content: [UInt8] = []
      for piece in pieces {
        guard let bytes = store.read(piece) ?? partOfOffer(piece) else { return .missing(number: number) }
        content += bytes
      }
      return .pieces(number: number, content)
    case .progress, .release, .pieces, .missing: return nil
    }
  }

  private func partOfOffer(_ piece: FilePiece) -> [UInt8]? {
    guard let signed = offer.withLock({ $0?.signed }), signed.address == piece.address,
      piece.offset + piece.count <= signed.bytes.count
    else { return nil }
    return Array(signed.bytes[piece.offset..<piece.offset + piece.count])
  }
}
