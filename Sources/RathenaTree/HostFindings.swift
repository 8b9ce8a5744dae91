import Configuration
import Control
import KeyStore
import RathenaLink

/// What every machine with servers of rAthena has to be told.
extension TreeCheck {
  /// A standby gives a sign of life after this time; later ones would be taken for dead.
  static let longestStall = 60

  func version() -> Finding {
    let programs = machine == .home ? ["login-server", "char-server"] : ["map-server"]
    let missing = programs.filter { name in
      !["", ".exe"].contains { PrivateFile.exists("\(root)/\(name)\($0)") }
    }
    guard missing.isEmpty else {
      return Finding(
        .version, .fail, "not built: no \(missing.joined(separator: ", ")) in \(root)",
        fix: "cd \(root) && ./configure && make server", check: self)
    }
    guard let sizes = text("src/common/mmo.hpp"), let packets = text("src/config/packets.hpp") else {
      return Finding(.version, .skip, "built; without its sources nobody can tell which version it is", check: self)
    }
    // Since January 2023 the servers tell each other names of maps.
    guard sizes.contains("s_point_str last_point") else {
      return Finding(
        .version, .fail, "older than January 2023: its servers tell each other maps by number",
        evidence: ["src/common/mmo.hpp"],
        // Map hosts are at a revision, not at a branch.
        fix: "cd \(root) && git \(machine == .home ? "pull" : "fetch && git checkout REVISION") && make clean server",
        check: self)
    }
    guard let version = packetVersion(packets) else {
      return Finding(
        .version, .skip, "built; src/config/packets.hpp does not say for clients of which date", check: self)
    }
    guard settings.bridge.clientDate == version else {
      return Finding(
        .version, .fail, "its clients are of \(version), and doors expect those of \(settings.bridge.clientDate)",
        evidence: [
          "Such clients wait at a door in vain, or lose their connection when a map-server is replaced.",
          "In the mesh's configuration of this machine, and of every host with role door:  bridge.client_date: \(version)",
        ], fix: "mesh-ctl config explain bridge.client_date", check: self)
    }
    guard FrameTable.client(date: version) != nil else {
      let known = FrameTable.clientDates.map(String.init).joined(separator: ", ")
      return Finding(
        .version, .warn, "its clients are of \(version); doors know the packets of \(known)",
        evidence: ["Players get in, and lose their connection when the map-server under them is replaced."],
        check: self)
    }
    return Finding(.version, .ok, "built, for clients of \(version)", check: self)
  }

  /// Also `./configure --enable-packetver=DATE` sets it.
  private func packetVersion(_ packets: String) -> Int? {
    let configured = text("config.status").flatMap { status in
      status.firstRange(of: "-DPACKETVER=").flatMap { Int(status[$0.upperBound...].prefix { $0.isNumber }) }
    }
    return defined(text("src/custom/defines_pre.hpp") ?? "") ?? configured ?? defined(packets)
  }

  private func defined(_ source: String) -> Int? {
    source.split(separator: "\n").lazy.compactMap { line -> Int? in
      let words = line.split { $0 == " " || $0 == "\t" || $0 == "\r" }
      return words.count >= 3 && words[0] == "#define" && words[1] == "PACKETVER" ? Int(words[2]) : nil
    }.first
  }

  private func text(_ path: String) -> String? {
    guard case .found(_, let bytes) = SystemFiles().read("\(root)/\(path)", limit: 1 << 20) else { return nil }
    return String(decoding: bytes, as: UTF8.self)
  }

  func sockets() throws(Fault) -> Finding {
    let rules = try AccessRules(of: root)
    switch rules.verdict(for: IPv4Range(address: door.address, mask: .max)) {
    case .denied(let line):
      return Finding(
        .sockets, .fail, "a deny line blocks the door's address (\(door.text)), so no player can connect",
        evidence: ["\(line.place)  deny: \(line.value)", "Remove or narrow that line."], check: self)
    case .unlisted:
      return Finding(
        .sockets, .fail, "no allow line for \(door.text): a burst of logins makes rAthena block all players",
        evidence: ["conf/packet_athena.conf and its imports"], fix: write(), check: self)
    case .allowed: break
    }
    if let stall = rules.configuration["stall_time"], stall.integer > TreeCheck.longestStall {
      return Finding(
        .sockets, .warn, "a standby map-server stays silent for \(stall.integer) s, so the node would restart it",
        evidence: ["\(stall.place)  stall_time: \(stall.value), the mesh expects at most \(TreeCheck.longestStall)"],
        check: self)
    }
    let shared = "all players share the address \(door.text) in scripts and logs"
    switch rules.verdict(for: playerSources.range) {
    case .denied(let line):
      return Finding(
        .sockets, .warn, "a deny line blocks part of \(playerSources.text): \(shared)",
        evidence: ["\(line.place)  deny: \(line.value)", "Remove or narrow that line."], check: self)
    case .unlisted:
      return Finding(
        .sockets, .warn, "no allow line for \(playerSources.text): \(shared)",
        evidence: ["conf/packet_athena.conf and its imports"], fix: write(), check: self)
    case .allowed:
      return Finding(.sockets, .ok, "rAthena accepts any number of connections from \(playerSources.text)", check: self)
    }
  }
}
