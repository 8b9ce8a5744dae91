import Control

extension [MemberReport] {
  /// By name or id. A replacement may have the name of a revoked host, and is then the one that is meant.
  func called(_ name: String) -> [MemberReport] {
    let found = filter { $0.id == name || $0.name == name }
    let current = found.filter { $0.state != .revoked }
    return current.isEmpty ? found : current
  }
}
