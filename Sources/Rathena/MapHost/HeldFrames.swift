import RathenaProtocol

/// Frames of a map-server that wait while the bridge is away.
struct HeldFrames {
  private(set) var frames: [[UInt8]] = []
  private var bytes: Int = 0
  /// Characters who have left since, so that their questions are void.
  private var departed: Set<UInt32> = []
  /// Accounts whose 2b05 is held.
  private var crossings: Set<UInt32> = []

  /// False when there is no room.
  mutating func append(_ frame: Frame) -> Bool {
    guard bytes + frame.count <= HostLink.heldLimit else { return false }
    bytes += frame.count
    frames.append([UInt8](frame.bytes))
    if frame.command == Command.changeServer, let account = try? frame.u32(at: 2) { crossings.insert(account) }
    return true
  }

  /// False when no 2b26 of this account is held.
  mutating func removeAuthRequest(of account: UInt32) -> Bool {
    let place = frames.firstIndex { bytes in
      bytes.withUnsafeBytes {
        let frame = try? Frame($0, table: .toCharServer)
        return frame?.command == Command.authRequest && (try? frame?.u32(at: 2)) == account
      }
    }
    if let place { bytes -= frames.remove(at: place).count }
    return place != nil
  }

  func hasCrossing(of account: UInt32) -> Bool { crossings.contains(account) }

  func hasDeparted(_ character: UInt32) -> Bool { departed.contains(character) }

  mutating func noteDeparture(of character: UInt32) {
    if !frames.isEmpty, departed.count < LinkLimits.players { departed.insert(character) }
  }

  mutating func noteReturn(of character: UInt32) { departed.remove(character) }
}
