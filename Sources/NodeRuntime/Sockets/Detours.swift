package import Wire

/// Decides which peers get their datagrams from a spare UDP port.
///
/// After its public address has changed, a router may keep the old one in the flows of the mesh port, and each retry keeps
/// such a flow alive. A spare port makes a new flow, and lets the old one expire. Times are monotonic nanoseconds.
package struct Detours {
  /// Without an answer. From then on the two ports take turns of this length.
  private static let silence: UInt64 = Nanoseconds.seconds(10)
  /// Routers forget an idle UDP flow after two or three minutes.
  private static let flowLife: UInt64 = Nanoseconds.seconds(200)
  /// Long enough to learn whether the address has changed. Peers cannot open TCP links to a spare port.
  private static let trial: UInt64 = Nanoseconds.seconds(15)
  /// As many as a roster has hosts. Further peers are always sent to from the mesh port.
  private static let limit: Int = 4_096

  private var unansweredSince: [Endpoint: UInt64] = [:]
  private var detouredSince: [Endpoint: UInt64] = [:]
  private var heardOnMeshPort: UInt64 = 0
  private var addressChangedAt: UInt64?

  package init() {}

  package mutating func addressChanged(at time: UInt64) { addressChangedAt = time }

  package mutating func heard(from peer: Endpoint, onSpare: Bool, at time: UInt64) {
    guard peer.reach == .global else { return }
    let wasAwaited = unansweredSince.removeValue(forKey: peer) != nil
    if !onSpare {
      (heardOnMeshPort, detouredSince[peer]) = (time, nil)
    } else if wasAwaited, detouredSince[peer] == nil {
      detouredSince[peer] = time
    }
  }

  package mutating func usesSpare(for peer: Endpoint, at time: UInt64) -> Bool {
    guard peer.reach == .global else { return false }
    if detouredSince[peer] != nil { return true }
    guard let since = unansweredSince[peer] else {
      if unansweredSince.count + detouredSince.count < Detours.limit { unansweredSince[peer] = time }
      return false
    }
    // While other peers answer, a silent one is most likely down.
    let isSuspect = time &- heardOnMeshPort >= Detours.silence || hasChanged(around: time)
    return isSuspect && !((time &- since) / Detours.silence).isMultiple(of: 2)
  }

  /// Once a second.
  package mutating func expire(at time: UInt64) {
    unansweredSince = unansweredSince.filter { time &- $0.value < Detours.flowLife }
    detouredSince = detouredSince.filter {
      time &- $0.value < (hasChanged(around: $0.value) ? Detours.flowLife : Detours.trial)
    }
  }

  /// Shortly before that time, or since.
  private func hasChanged(around time: UInt64) -> Bool {
    addressChangedAt.map { time < $0 &+ Detours.flowLife } ?? false
  }
}
