package import Configuration
package import Control
import KeyStore
import RathenaTree

/// The time zone of home's plain map-server, which `setup` gives to all map-servers.
package struct HomeTimeZone {
  /// A value of `TZ`.
  package let name: String
  /// Set if the map-server's `TZ` names no zone, so that it runs in UTC.
  package let warning: String?

  /// Takes `bridge.time_zone`, or else `TZ` of the running map-server, or else of this process.
  package init(_ settings: Settings, servers: GameServers) throws(Fault) {
    let configured = settings.bridge.timeZone
    guard configured.isEmpty else {
      guard TimeZoneLookup.isKnown(configured) else {
        let reason =
          "bridge.time_zone: `\(configured.printable(limit: 80))` is neither a zone on this machine nor a rule"
        throw Fault(
          .setupBlocked, ["reason": reason, "command": "setup"], notes: ["Zone names need the package tzdata."])
      }
      (name, warning) = (configured, nil)
      return
    }
    let found = TimeZoneLookup.name(
      forVariable: try servers.environment(of: .map).map { $0["TZ"] } ?? Environment.variables["TZ"])
    let isKnown = TimeZoneLookup.isKnown(found)
    name = isKnown ? found : "UTC0"
    warning =
      isKnown ? nil : "warning: the time zone `\(found.printable(limit: 80))` is unknown here, so scripts use UTC"
  }

  package var step: String {
    "Give all map-servers " + (name == TimeZoneLookup.machine ? "this machine's time zone" : "the time zone \(name)")
      + ((try? clock()).map { ", in which it is now \($0)" } ?? "")
  }

  /// As the C library sees it. A rule such as `UTC+8` means eight hours behind UTC, which surprises most people.
  private func clock() throws(Fault) -> String {
    let scratch = try TemporaryFolder()
    try Subprocess(["env", "TZ=" + name, "date", "+%H:%M (UTC%:z)"], output: .log(scratch.path + "/time"))
      .finish(within: .seconds(10))
    let line: [UInt8] = try TreePath.content("time", in: scratch.path, limit: 256) ?? []
    return String(decoding: line.dropLast(), as: UTF8.self)
  }
}
