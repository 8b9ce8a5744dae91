import RathenaProtocol

/// Unanswered requests to let a player in (2b26) or over to another map-server (2b05), by account. A map-server asks only
/// once, so its host repeats the requests whose answers were lost with the bridge.
struct OpenTransfers {
  private var entering: [UInt32: [UInt8]] = [:]
  private var leaving: [UInt32: [UInt8]] = [:]
  /// Accounts whose 2b26 was repeated, and may be answered twice.
  private var repeated: Set<UInt32> = []
  /// Accounts whose crossing the map-server has given up. The request still stands.
  private var abandoned: Set<UInt32> = []

  mutating func note(_ frame: Frame) {
    guard let account = try? frame.u32(at: 2) else { return }
    if frame.command == Command.changeServer, leaving.count < LinkLimits.players {
      leaving[account] = [UInt8](frame.bytes)
    }
    if frame.command == Command.authRequest, entering.count < LinkLimits.players {
      entering[account] = [UInt8](frame.bytes)
    }
  }

  /// The requests to repeat, in the order of their accounts.
  mutating func takeAll() -> (entering: [[UInt8]], leaving: [[UInt8]]) {
    defer { (repeated, entering, leaving) = (Set(entering.keys), [:], [:]) }
    return (entering.sorted { $0.key < $1.key }.map(\.value), leaving.sorted { $0.key < $1.key }.map(\.value))
  }

  /// False for the second answer to a repeated request.
  mutating func endEntry(of account: UInt32, wasHeld: Bool) -> Bool {
    if !wasHeld, entering.removeValue(forKey: account) != nil { return true }
    return repeated.remove(account) == nil || wasHeld
  }

  /// False unless the account's 2b05 is unanswered.
  mutating func abandonChange(of account: UInt32, isHeld: Bool) -> Bool {
    guard isHeld || leaving[account] != nil else { return false }
    abandoned.insert(account)
    return true
  }

  /// True if the map-server has given the crossing up.
  mutating func endChange(of account: UInt32) -> Bool {
    leaving[account] = nil
    return abandoned.remove(account) != nil
  }

  mutating func forget(_ account: UInt32) { (entering[account], leaving[account]) = (nil, nil) }
}
