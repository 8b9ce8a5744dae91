import DequeModule
import RathenaProtocol

/// The result of a check of the char-server's database.
package enum DatabaseState: Hashable, Sendable {
  /// The database accepts writes, and has not restarted since the last check.
  case writable
  case unwritable
  /// This host has never reached the database, so the char-server's answers must count as proof.
  case unknown
}

/// Holds the char-server's bytes until a check that began after their arrival has found the database writable.
///
/// Without its database, the char-server answers as usual. Those answers would confirm saves that are not written, and would
/// load characters that are older than their saves.
struct DatabaseGate {
  /// What one check releases must fit into the effects of one turn.
  private static let releaseLimit: Int = 1 << 20
  private static let heldLimit: Int = 64 << 20

  private(set) var state: DatabaseState = .unknown
  private var held: Deque<[UInt8]> = []
  private var heldBytes: Int = 0
  /// How many pieces there are up to the last one that somebody waits for.
  private var awaited: Int = 0
  /// How many pieces the running check covers. Nil while no check runs.
  private var covered: Int?

  /// Bytes may pass without a check.
  var isOpen: Bool { state == .unknown && held.isEmpty }
  var isHolding: Bool { !held.isEmpty }
  var heldPieces: [[UInt8]] { Array(held) }
  /// Otherwise the held bytes can wait for the check of each second.
  var wantsCheck: Bool { awaited > 0 || isHolding && state == .unknown }
  var isFull: Bool { heldBytes > DatabaseGate.heldLimit }

  /// Returns the pieces that may pass now: while checks are impossible, new bytes push the held ones out.
  mutating func hold(_ bytes: UnsafeRawBufferPointer) -> [[UInt8]] {
    held.append([UInt8](bytes))
    heldBytes += bytes.count
    if !DatabaseGate.areIdleReceipts(bytes) { awaited = held.count }
    return state == .unknown ? release(releasableCount) : []
  }

  /// Whether these are only receipts that a map-server does not act on: for inventories, achievements, pets, homunculi and markers.
  /// A piece may begin inside a frame, but a wrong guess only delays it.
  private static func areIdleReceipts(_ bytes: UnsafeRawBufferPointer) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
      switch Command.of(UnsafeRawBufferPointer(rebasing: rest)) {
      case Command.storageSaved where rest.count >= 9 && rest[rest.startIndex + 7] == SaveUrgency.inventoryTable:
        rest = rest.dropFirst(9)
      case 0x3863, 0x3882, 0x3892: rest = rest.dropFirst(7)
      case Command.registry where SQLMarker(UnsafeRawBufferPointer(rebasing: rest))?.server == .char:
        rest = rest.dropFirst(max(1, Int(rest[rest.startIndex + 2]) | Int(rest[rest.startIndex + 3]) << 8))
      default: return false
      }
    }
    return true
  }

  /// False if a check is running already.
  mutating func beginCheck() -> Bool {
    guard covered == nil else { return false }
    covered = releasableCount
    return true
  }

  /// Returns the pieces that may pass now.
  mutating func endCheck(with result: DatabaseState) -> [[UInt8]] {
    state = result
    guard let count = covered.take(), result != .unwritable else { return [] }
    return release(result == .unknown ? releasableCount : count)
  }

  private var releasableCount: Int {
    var (count, size) = (0, 0)
    while count < held.count, size < DatabaseGate.releaseLimit {
      size += held[count].count
      count += 1
    }
    return count
  }

  private mutating func release(_ count: Int) -> [[UInt8]] {
    let released = Array(held.prefix(count))
    held.removeFirst(count)
    awaited = max(0, awaited - count)
    covered = covered.map { max(0, $0 - count) }
    for piece in released { heldBytes -= piece.count }
    return released
  }

  /// Returns all held bytes, when their connection ends.
  mutating func takeUnchecked() -> [UInt8] {
    defer { (held, heldBytes, awaited, covered) = ([], 0, 0, covered.map { _ in 0 }) }
    return held.reduce(into: [], +=)
  }
}
