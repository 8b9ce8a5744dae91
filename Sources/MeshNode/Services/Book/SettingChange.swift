package import Configuration
package import Control

/// One `mesh-ctl config set` or `config unset`, judged by its result on each host.
package struct SettingChange {
  package struct Host {
    package enum State {
      /// At least its `RelatedValues`.
      case known(Settings)
      /// It is away, or has no way to report.
      case unknown
      /// A running class 0 host that does not report, and drops all shared values if one clashes.
      case outdated(release: String)
    }

    package let name: String
    package let state: State

    package init(name: String, state: State) {
      self.name = name
      self.state = state
    }
  }

  private static let lineLimit: Int = 10

  private let setting: Setting
  private let value: String?
  private let before: [String: String]

  /// - Parameter value: nil takes the shared value away.
  package init(_ setting: Setting, to value: String?, among values: [String: String]) {
    self.setting = setting
    self.value = value
    before = values
  }

  /// All shared values after the change.
  package var result: [String: String] {
    var values: [String: String] = before
    values[setting.path] = value
    return values
  }

  /// Refuses an invalid value and a clash. Returns warnings about hosts on which the value may not apply.
  ///
  /// No host can block a change for good: its own files do not matter once both settings of a rule are shared, and its
  /// options cause only a warning.
  package func check(on hosts: [Host]) throws(Fault) -> [String] {
    let common: [WaitingValue] = Settings().waiting(ifSharing: result, insteadOf: before, changing: setting.path)
    try refuse(common.filter { $0.cause != .ownClash }.map(\.description))
    // A host that has dropped everything because of a clash needs the cure.
    let hasClash: Bool = Settings().sharing(before).waiting.contains { $0.cause == .clash }
    var obstacles: [String] = []
    var warnings: [String] = []
    var unchecked: [String] = []
    for host in hosts {
      switch host.state {
      case .known(let settings):
        for held in settings.waiting(ifSharing: result, insteadOf: before, changing: setting.path) {
          let line: String = "on \(host.name), \(held.description)"
          if held.cause == .option { warnings.append(line) } else { obstacles.append(line) }
        }
      case .outdated(let release) where setting.isRelated && !hasClash:
        obstacles.append("\(host.name) runs \(release), and must be upgraded before this setting can be checked there")
      case .outdated, .unknown:
        if setting.isRelated { unchecked.append(host.name) }
      }
    }
    try refuse(obstacles)
    if !unchecked.isEmpty {
      let names: String = Plural.named(unchecked) { $0 }
      warnings.insert("the own settings of \(names) are not known; if they clash, `status` will say so", at: 0)
    }
    return Array(warnings.prefix(SettingChange.lineLimit))
  }

  private func refuse(_ obstacles: [String]) throws(Fault) {
    guard !obstacles.isEmpty else { return }
    var fault = Fault(
      .configurationBroken, evidence: Array(obstacles.prefix(SettingChange.lineLimit)),
      notes: ["Nothing was changed. If two settings clash, first give the other one a value that fits."])
    fault.sentence = "this change of \(setting.path) is refused"
    fault.help = "mesh-ctl config explain \(setting.path)"
    throw fault
  }
}

extension [WaitingValue] {
  /// For `status`. Values that only need a restart are a notice, because `config set` has announced that.
  package func warning(on host: HostName) -> Warning? {
    guard !isEmpty else { return nil }
    let faulty: [WaitingValue] = filter { $0.cause != .restart }
    var warning = Warning(.configurationBroken, subject: host)
    let names: String = Plural.named(faulty + filter { $0.cause == .restart }) { $0.description }
    warning.sentence = "\(host.inSentence) does not use \(Plural.of(count, "shared value")): \(names)"
    warning.command = (faulty.isEmpty ? "systemctl restart mesh-node" : warning.command) + "  # on \(host.inSentence)"
    if faulty.isEmpty { warning.health = .ok }
    return warning
  }
}
