import Configuration
import Control
import KeyStore
import RathenaLink

/// What every machine with servers of rAthena has to be told.
extension TreeCheck {
  /// A standby gives a sign of life after this time; later ones would be taken for dead.
  static let longestStall = 60

  func sockets() throws(Fault) -> Finding {
    let conf = try ServerConfiguration("conf/packet_athena.conf", of: root)
    let stall = conf["stall_time"]
    if let stall, let seconds = Int(stall.value), seconds > TreeCheck.longestStall {
      return Finding(
        .sockets, .warn, "a standby map-server would be taken for dead: it says nothing for \(seconds) s",
        evidence: ["\(stall.place)  stall_time: \(stall.value), the mesh expects at most \(TreeCheck.longestStall)"],
        check: self)
    }
    guard conf.isOn("enable_ip_rules", byDefault: true) else {
      return Finding(.sockets, .ok, "nobody is locked out (enable_ip_rules is off)", check: self)
    }
    func matching(_ key: String) -> ServerConfiguration.Line? {
      conf.all(key).first { IPv4Range($0.value)?.contains(door.address) ?? false }
    }
    let allowed = matching("allow")
    if let denied = matching("deny"), allowed == nil || conf["order"]?.value.lowercased() != "allow,deny" {
      return Finding(
        .sockets, .fail, "the door's address (\(door.text)) is locked out",
        evidence: ["\(denied.place)  deny: \(denied.value)"], check: self)
    }
    guard allowed != nil else {
      return Finding(
        .sockets, .fail,
        "five players within three seconds lock out the door, and so everybody: no allow line for \(door.text)",
        evidence: ["conf/packet_athena.conf and its imports"], fix: write(), check: self)
    }
    return Finding(.sockets, .ok, "the door (\(door.text)) may open as many connections as it has players", check: self)
  }
}
