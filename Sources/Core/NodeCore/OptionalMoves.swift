package import Gossip
package import MapShard

extension OwnerReason {
  /// Whether a move for this reason is optional, and one of its hosts is too busy for the load and the re-entries.
  ///
  /// Relief is the cure for a busy owner, so only its target counts.
  package func waitsForCalm(owner: LoadRecord?, target: LoadRecord?) -> Bool {
    guard [.placement, .cap, .relief].contains(self) else { return false }
    return target?.isBusy == true || self != .relief && owner?.isBusy == true
  }
}

extension LoadRecord {
  /// 90 % of the processors are in use, or the node's loop was 256 ms late within the last 5 s.
  fileprivate var isBusy: Bool { processor >= 180 || loopLag >= 65 }
}
