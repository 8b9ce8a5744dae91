import Configuration
import Control
import EventLoop
import Logging
import NodeRuntime
import RathenaProtocol
import SecureChannel
import Wire

/// Keeps this host's copy of home's time zone, IP rules and proxy: home reads them, and the others hear them from the
/// serving bridge.
final class HomeSettingsHost {
  private static let readPeriod: UInt64 = Nanoseconds.seconds(3)
  private static let event: EventName = EventName(rawValue: "home.settings")

  private(set) var current: HomeSettings?
  private let own: HostID
  private let dataFolder: String
  private let reading: Lane
  private let writing: Lane
  private let changed: (HomeSettings) -> Void
  private let tell: (Announcement) -> Void
  /// Nil on a host that follows another one.
  private var reader: HomeReader?
  /// `bridge.time_zone` is set here. Of several other bridges with the role `home`, the first to serve stays the source.
  private let isAppointed: Bool
  private var repeater: HomeRepeater = HomeRepeater()
  private var nextRead: UInt64 = 0
  private var stored: HomeSettings?
  private var problems: [String] = []

  /// - Parameter changed: not called for the first value of `current`.
  init(
    _ loop: Loop, _ settings: Settings, own: HostID, isBridge: Bool, isHome: Bool,
    changed: @escaping (HomeSettings) -> Void, tell: @escaping (Announcement) -> Void
  ) {
    (self.own, self.changed, self.tell, dataFolder) = (own, changed, tell, settings.node.dataDirectory)
    (reading, writing) = (loop.lane(atOnce: 1, waiting: 0), loop.lane(atOnce: 1, waiting: 0))
    isAppointed = isBridge && !settings.bridge.timeZone.isEmpty
    stored = HomeFiles.load(from: dataFolder)
    if isAppointed || isBridge && isHome && (stored?.origin ?? own) == own { reader = HomeReader(own: own, settings) }
    current = reader?.read(after: stored, resolvesNames: false).settings ?? stored
  }

  /// Once a second.
  ///
  /// - Parameter linked: empty unless this host is the serving bridge.
  func tick(at now: UInt64, linked: [HostID], send: (HostID, HomeSettings) -> Void) {
    if let reader, now >= nextRead {
      nextRead = now &+ HomeSettingsHost.readPeriod
      reading.run({ [current] in reader.read(after: current, resolvesNames: true) }) { [weak self] result in
        guard let self, let result, self.reader != nil else { return }
        for problem in result.problems where !problems.contains(problem) { warn(problem) }
        problems = result.problems
        adopt(result.settings)
      }
    }
    store()
    let due = repeater.due(among: current == nil ? [] : linked, at: now)
    if let current { for host in due { send(host, current) } }
  }

  /// This host has become home.
  func takeOver(_ settings: Settings) { reader = HomeReader(own: own, settings) }

  func received(_ bytes: [UInt8]) {
    guard !isAppointed, let settings = bytes.withUnsafeBytes({ try? HomeSettings($0) }),
      settings.origin != own || reader == nil
    else { return }
    reader = nil
    adopt(settings)
  }

  private func adopt(_ settings: HomeSettings) {
    guard settings != current else { return }
    current = settings
    repeater.restart()
    let (rules, proxy) = (settings.rules, settings.proxy.map { ", proxy \($0)" } ?? "")
    let lines = rules.order == .disabled ? "IP rules off" : "\(rules.allowed.count) allow, \(rules.denied.count) deny"
    tell(
      Announcement(
        name: HomeSettingsHost.event, level: .notice, subject: own,
        text: "home's settings apply: time zone \(settings.timeZone.shown), \(lines)\(proxy)"))
    changed(settings)
    store()
  }

  /// A failed write is not repeated until the settings change again.
  private func store() {
    guard let current, current != stored else { return }
    let write: @Sendable () throws(Fault) -> Void = { [dataFolder] () throws(Fault) in
      try HomeFiles.store(current, in: dataFolder)
    }
    let hasBegun = writing.run({ Result(catching: write) }) { [weak self] result in
      if case .failure(let fault)? = result { self?.warn("home's settings are not stored: \(fault.sentence)") }
    }
    if hasBegun { stored = current }
  }

  private func warn(_ text: String) {
    tell(Announcement(name: HomeSettingsHost.event, level: .warning, subject: own, text: text))
  }
}
