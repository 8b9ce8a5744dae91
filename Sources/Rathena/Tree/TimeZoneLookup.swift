import Control
import Glibc
package import RathenaProtocol

/// Finds a time zone on this machine as the C library does.
package enum TimeZoneLookup {
  /// The value of `TZ` that stands for the machine's own zone.
  package static let machine: String = "/etc/localtime"

  /// The zone of this process and its children.
  package static var inherited: GameTimeZone { zone(named: name(forVariable: Environment.variables["TZ"])) ?? .utc }

  /// A value for `TZ` with the effect of this one, which may be unset or empty.
  package static func name(forVariable value: String?) -> String {
    guard let value else { return machine }
    return value.isEmpty || value == ":" ? GameTimeZone.utc.rule : value
  }

  /// Nil for a name that is neither a zone file nor a rule. Programs then use UTC.
  package static func zone(named name: String, database: String? = Environment.variables["TZDIR"]) -> GameTimeZone? {
    let bare = name.hasPrefix(":") ? String(name.dropFirst()) : name
    let folder = database.flatMap { $0.isEmpty ? nil : $0 } ?? "/usr/share/zoneinfo"
    if let content = try? TreePath.content(bare, in: folder, limit: GameTimeZone.sizeLimit),
      let zone = GameTimeZone(file: content)
    {
      return zone
    }
    return bare == machine && access(machine, F_OK) != 0 ? .utc : GameTimeZone(rule: bare)
  }

  package static func isKnown(_ name: String) -> Bool { zone(named: name) != nil }
}
