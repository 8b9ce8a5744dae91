import RathenaProtocol
import Wire

/// Frames of a map-server that wait while the bridge is away.
struct HeldFrames {
  private(set) var frames: [[UInt8]] = []
  private var bytes: Int = 0
  /// Characters who have left since, so that their questions are void.
  private var departed: Set<UInt32> = []

  /// False when there is no room.
  mutating func append(_ frame: Frame) -> Bool {
    guard bytes + frame.count <= HostLink.heldLimit else { return false }
    bytes += frame.count
    frames.append([UInt8](frame.bytes))
    return true
  }

  /// False when no 2b26 of this account is held.
  mutating func removeAuthRequest(of account: UInt32) -> Bool {
    let place = place(of: Command.authRequest, account)
    if let place { bytes -= frames.remove(at: place).count }
    return place != nil
  }

  func hasCrossing(of account: UInt32) -> Bool { place(of: Command.changeServer, account) != nil }

  private func place(of command: UInt16, _ account: UInt32) -> Int? {
    frames.firstIndex { bytes in
      bytes.withUnsafeBytes {
        var reader = Reader($0)
        return (try? reader.u16()) == command && (try? reader.u32()) == account
      }
    }
  }

  func hasDeparted(_ character: UInt32) -> Bool { departed.contains(character) }

  mutating func noteDeparture(of character: UInt32) {
    if !frames.isEmpty, departed.count < LinkLimits.players { departed.insert(character) }
  }

  mutating func noteReturn(of character: UInt32) { departed.remove(character) }
}
