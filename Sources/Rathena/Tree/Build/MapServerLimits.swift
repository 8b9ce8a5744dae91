import RathenaProtocol
import WorldData

/// Reads limits from the map-server's own files, which the layout probe does not compile.
enum MapServerLimits {
  private static let parameterLimit: Int = 32
  private static let lastOrdinaryHomunculus: Int = 6_016
  /// FD_SETSIZE on Linux: the sockets that `select` can watch, and rAthena's default MAXCONN.
  static let selectLimit: Int = 1_024

  /// Entries for the profile.
  static func read(_ tree: SourceTree, _ command: CompileCommand, isRenewal: Bool) -> [String: Int] {
    var entries: [String: Int] = [:]
    entries["MAX_LEVEL"] = maximumLevel(tree, command)
    entries[BuildProfile.mapSizeKey] = mapCells(tree, command)
    for name in addedParameters(tree).prefix(parameterLimit) { entries[FieldProfile.parameterPrefix + name] = 1 }
    // Upstream's pre-renewal database has the first eight kinds only.
    let kinds = ["pre-re", "import"].flatMap { lines(tree, "db/\($0)/homunculus_db.yml") }.count {
      $0.drop { $0 == 0x20 }.starts(with: "- Class:".utf8)
    }
    if !isRenewal, kinds == 8 { entries[FieldProfile.lastHomunculus] = lastOrdinaryHomunculus }
    return entries
  }

  /// MAX_MAP_SIZE; `nil` if it cannot be read.
  static func mapCells(_ tree: SourceTree, _ command: CompileCommand) -> Int? {
    guard let cells = macros(after: "map/map.hpp", tree, command).number(BuildProfile.mapSizeKey), cells > 0 else {
      return nil
    }
    return min(cells, BuildProfile.layoutValues.upperBound)
  }

  /// The sockets of one server; `nil` if MAXCONN cannot be read.
  static func connections(_ tree: SourceTree, _ command: CompileCommand) -> Int? {
    let reader = macros(after: "common/socket.hpp", tree, command)
    guard let count = reader.number("MAXCONN"), count > 0 else { return nil }
    return reader.isDefined("SOCKET_EPOLL") ? count : min(count, selectLimit)
  }

  /// Of the header's includes, only the configuration and the operator's own files are read.
  private static func macros(after header: String, _ tree: SourceTree, _ command: CompileCommand) -> MacroReader {
    var reader = MacroReader(options: command.options + ["-DFD_SETSIZE=\(selectLimit)"])
    for file in ["config/core.hpp", header] {
      reader.read(tree.bytes("src/" + file) ?? []) { name in
        tree.bytes(name.hasPrefix("custom/") ? "src/\(name)" : "src/config/\(name)")
      }
    }
    return reader
  }

  private static func lines(_ tree: SourceTree, _ path: String) -> [ArraySlice<UInt8>] {
    (tree.bytes(path) ?? []).split(separator: 0x0a)
  }

  /// The largest definition, whatever its condition, because a limit that is too low would cost players levels.
  /// Nil if one is not a plain number.
  private static func maximumLevel(_ tree: SourceTree, _ command: CompileCommand) -> Int? {
    let files = [
      "map/map.hpp", "config/core.hpp", "config/const.hpp", "custom/defines_pre.hpp", "custom/defines_post.hpp",
    ]
    let option = "-DMAX_LEVEL="
    var texts = command.options.filter { $0.hasPrefix(option) }.map { String($0.dropFirst(option.count)) }
    for line in files.flatMap({ lines(tree, "src/" + $0) }) {
      let words = line.split { $0 <= 0x20 || $0 == UInt8(ascii: "#") }.prefix(3).map {
        String(decoding: $0, as: UTF8.self)
      }
      if words.count == 3, words.starts(with: ["define", "MAX_LEVEL"]) { texts.append(words[2]) }
    }
    let levels = texts.compactMap { Int(cLiteral: $0) }.filter { (1...0x7fff).contains($0) }
    return levels.count == texts.count ? levels.max() : nil
  }

  /// Without those that the player's code names, because it keeps them in variables.
  private static func addedParameters(_ tree: SourceTree) -> [String] {
    let call = "export_parameter(".utf8
    return lines(tree, "src/map/script_constants.hpp").compactMap { line in
      guard line.drop(while: { $0 <= 0x20 }).starts(with: call),
        let literal = line.split(separator: UInt8(ascii: "\"")).dropFirst().first, literal.count <= 32,
        literal.allSatisfy({ (0x21...0x7e).contains($0) })
      else { return nil }
      let name = String(decoding: literal, as: UTF8.self)
      let isKnown =
        VariableRules.parameters.contains(name)
        || ["pc.hpp", "pc.cpp"].contains { tree.bytes("src/map/" + $0)?.contains(text: "\"\(name)\"") == true }
      return isKnown ? nil : name
    }
  }
}
