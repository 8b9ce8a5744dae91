extension BridgeView {
  /// Where to run a command that needs home.
  ///
  /// - Parameter failover: nil without failover of home.
  package func homeAdvice(_ failover: HomeStatus?) -> [String] {
    guard let home = failover?.primary ?? bridge, home.id != host.id else {
      return ["No other host is home now. `mesh-ctl status` shows what is missing."]
    }
    let isCandidate = failover?.hosts.contains { $0.host.id == host.id } == true
    return ["Home is \(home.shown). Run the command there."]
      + (isCandidate ? ["To make this host home, run `mesh-ctl home move \(host.shown)`."] : [])
  }
}
