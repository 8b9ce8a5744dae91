package import RathenaProtocol
import Wire

extension StockMapServer {
  /// What a map-server reads of its configuration. Defaults are those of stock.
  package struct Settings: Hashable, Sendable {
    package var maps: [LinkMapName] = []
    /// Maps with the `nosave` flag.
    package var noSaveMaps: Set<LinkMapName> = []
    /// What players are told (`map_ip`, `map_port`).
    package var address = LinkAddress(ipv4: 0x7f00_0001, port: 5_121)
    /// Nil: every address of the machine.
    package var bindAddress: UInt32?
    package var charServer = LinkAddress(ipv4: 0x7f00_0001, port: 6_121)
    package var user = "s1"
    package var password = "p1"
    /// For so long who has fought cannot leave the game.
    package var preventLogoutMilliseconds: UInt64 = 10_000

    /// Whether saves carry `GameCharacter.stamp` and `isLoggedIn`, and entries report them.
    package var stampsSaves: Bool = false

    package init() {}
  }
}

/// A key whose value cannot be used.
package struct ConfigurationFault: Error, Hashable, Sendable, CustomStringConvertible {
  package let description: String
}

extension StockMapServer.Settings {
  /// Of a stock map-server.
  private static let mostMaps = 1_500
  /// Stock follows imports without end.
  private static let deepestImport = 16

  /// Reads a file in stock's format: `key: value` lines, `//` comments, later lines win. Keys without a meaning here are passed
  /// over.
  ///
  /// - Parameter text: what is in a file, nil when it cannot be read.
  package mutating func read(_ path: String, text: (String) -> String?) throws(ConfigurationFault) {
    try read(path, depth: 0, text: text)
  }

  private mutating func read(_ path: String, depth: Int, text: (String) -> String?) throws(ConfigurationFault) {
    guard depth < StockMapServer.Settings.deepestImport else {
      throw ConfigurationFault(description: "\(path) is imported by itself")
    }
    guard let content = text(path) else { throw ConfigurationFault(description: "cannot read \(path)") }
    for (number, line) in content.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      guard !line.hasPrefix("//"), let colon = line.firstIndex(of: ":") else { continue }
      let key = line[..<colon].trimmed
      var value = line[line.index(after: colon)...]
      if let comment = value.firstRange(of: " //") { value = value[..<comment.lowerBound] }
      if key == "import" {
        try read(String(value.trimmed), depth: depth + 1, text: text)
      } else if !take(String(key), String(value.trimmed)) {
        throw ConfigurationFault(description: "\(path):\(number + 1): \(key) cannot be \"\(value.trimmed)\"")
      }
    }
  }

  /// False when the value is none for the key.
  private mutating func take(_ key: String, _ value: String) -> Bool {
    switch key {
    case "map":
      if value == "clear" { maps = [] } else { return add(value) }
    case "delmap":
      if value == "all" { maps = [] } else { maps.removeAll { $0.description == value } }
    case "map_ip": return setAddress(value) { $0.address.ipv4 = $1 }
    case "map_port": return set(value) { $0.address.port = $1 }
    case "bind_ip": return setAddress(value) { $0.bindAddress = $1 }
    case "char_ip": return setAddress(value) { $0.charServer.ipv4 = $1 }
    case "char_port": return set(value) { $0.charServer.port = $1 }
    case "userid": user = value
    case "passwd": password = value
    case "prevent_logout": return set(value) { $0.preventLogoutMilliseconds = min($1, 3_600_000) }
    default: break
    }
    return true
  }

  private mutating func add(_ map: String) -> Bool {
    // Some lists write the file's name.
    guard let name = LinkMapName(map.hasSuffix(".gat") ? String(map.dropLast(4)) : map) else { return false }
    if maps.contains(name) { return true }
    maps.append(name)
    return maps.count <= StockMapServer.Settings.mostMaps
  }

  private mutating func set<Number: FixedWidthInteger>(
    _ value: String, _ change: (inout StockMapServer.Settings, Number) -> Void
  ) -> Bool {
    guard let number = Number(value) else { return false }
    change(&self, number)
    return true
  }

  private mutating func setAddress(_ value: String, _ change: (inout StockMapServer.Settings, UInt32) -> Void) -> Bool {
    // Names are for a resolver, and stand-ins have none.
    guard let endpoint = Endpoint(address: value == "localhost" ? "127.0.0.1" : value, port: 0), endpoint.isIPv4 else {
      return false
    }
    change(&self, endpoint.ipv4)
    return true
  }
}

extension StringProtocol {
  fileprivate var trimmed: SubSequence {
    guard let first = firstIndex(where: { !$0.isWhitespace }), let last = lastIndex(where: { !$0.isWhitespace }) else {
      return self[startIndex..<startIndex]
    }
    return self[first...last]
  }
}
