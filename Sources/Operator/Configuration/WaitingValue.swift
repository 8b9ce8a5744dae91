/// A value from `mesh-ctl config set` that a host does not use.
package struct WaitingValue: Hashable, Sendable {
  package enum Cause: String, Codable, Sendable {
    case unreadable, unknown, invalid, clash, ownClash, option, restart

    /// As it follows the name of the setting.
    package var words: String {
      switch self {
      case .unreadable: "cannot be used"
      case .unknown: "is no shared setting of this release"
      case .invalid: "has an invalid value"
      case .clash: "clashes with another shared value"
      case .ownClash: "clashes with the host's own configuration"
      case .option: "gives way to a --set option"
      case .restart: "needs a restart of the node"
      }
    }

    /// The value could not even be read.
    package var isDamage: Bool { self == .unreadable || self == .unknown || self == .invalid }
  }

  /// Of the setting. With `unreadable`, of the file that has all of them.
  package let path: String
  package let cause: Cause
  /// The sentence of the check that has failed.
  package let detail: String?

  package init(path: String, cause: Cause, detail: String? = nil) {
    self.path = path
    self.cause = cause
    self.detail = detail
  }

  package var description: String {
    "`\(Printable.text(path))` \(cause.words)" + (detail.map { " (\($0))" } ?? "")
  }
}
