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
  private static let releaseLimit: UInt64 = 1 << 20
  private static let heldLimit: Int = 64 << 20

  private(set) var state: DatabaseState = .unknown
  /// The mark of a piece is the number of its first byte.
  private var held: Gate = Gate()
  private var lastByte: UInt64 = 0
  /// The last piece that somebody waits for.
  private var awaited: UInt64 = 0
  /// The last piece that the running check covers. Nil while no check runs.
  private var covered: UInt64?

  /// Bytes may pass without a check.
  var isOpen: Bool { state == .unknown && held.isEmpty }
  var isHolding: Bool { !held.isEmpty }
  var heldPieces: [[UInt8]] {
    var copy: Gate = held
    return copy.release(through: .max)
  }
  /// Otherwise the held bytes can wait for the check of each second.
  var wantsCheck: Bool { held.holdsAny(through: awaited) || isHolding && state == .unknown }
  var isFull: Bool { held.bytes > DatabaseGate.heldLimit }

  /// Returns the pieces that may pass now: while checks are impossible, new bytes push the held ones out.
  mutating func hold(_ bytes: UnsafeRawBufferPointer) -> [[UInt8]] {
    held.hold(bytes, until: lastByte + 1)
    if !DatabaseGate.areIdleReceipts(bytes) { awaited = lastByte + 1 }
    lastByte += UInt64(bytes.count)
    return state == .unknown ? held.release(through: lastReleasable) : []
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
    covered = lastReleasable
    return true
  }

  /// Returns the pieces that may pass now.
  mutating func endCheck(with result: DatabaseState) -> [[UInt8]] {
    state = result
    guard let piece = covered.take(), result != .unwritable else { return [] }
    return held.release(through: result == .unknown ? lastReleasable : piece)
  }

  private var lastReleasable: UInt64 { min(lastByte, lastByte - UInt64(held.bytes) + DatabaseGate.releaseLimit) }

  /// Returns all held bytes, when their connection ends.
  mutating func takeUnchecked() -> [UInt8] { held.release(through: .max).reduce(into: [], +=) }
}
