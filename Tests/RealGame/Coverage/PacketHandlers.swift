import MeshLab

/// The kinds of client action, as a tree's map-server tells them apart: one for each function that handles packets.
enum PacketHandlers {
  /// In the order in which the map-server includes them.
  private static let headers: [String] = ["packets_struct.hpp", "packets.hpp", "clif_packetdb.hpp", "clif_shuffle.hpp"]
  private static let tableMacros: Set<String> = ["packet", "parseable_packet", "DEFINE_PACKET_HEADER"]

  /// The ids that lead to each handler. Its name lacks the prefix `clif_parse_`.
  static func read(from tree: String, clientDate: Int) throws -> [String: [Int]] {
    var (constants, handlers) = ([String: Int](), [Int: String]())
    for line in try preprocessed(tree, clientDate: clientDate) {
      let words = words(of: line)
      guard words.count > 2, tableMacros.contains(words[0]) else { continue }
      guard words[0] != "DEFINE_PACKET_HEADER" else {
        constants["HEADER_" + words[1]] = number(words[2])
        continue
      }
      let (id, handler) = (number(words[1]) ?? constants[words[1]], words.first { $0.hasPrefix("clif_parse_") })
      guard id != nil || handler == nil else { throw LabError("the packet id \(words[1]) of \(tree) has no value") }
      // A later entry replaces an earlier one.
      if let id { handlers[id] = handler.map { String($0.dropFirst("clif_parse_".count)) } }
    }
    guard !handlers.isEmpty else { throw LabError("\(tree) names no packet handlers") }
    return handlers.reduce(into: [:]) { $0[$1.value, default: []].append($1.key) }
  }

  /// Only the conditions on the client's version are resolved. The table's own macros stay as they are written.
  private static func preprocessed(_ tree: String, clientDate: Int) throws -> [ArraySlice<UInt8>] {
    let folder = try Lab.scratchFolder()
    defer { Lab.removeScratch(folder) }
    let kept = headers.flatMap { lines(of: Files.bytes("\(tree)/src/map/\($0)")) }.filter { line in
      guard line.contains(UInt8(ascii: "#")) else { return true }
      let words = words(of: line)
      return words.first != "include" && !(words.count > 1 && words[0] == "define" && tableMacros.contains(words[1]))
    }
    try Files.replace(folder + "/table.cpp", with: Array(kept.joined(separator: [UInt8(ascii: "\n")])))
    let output = try Command.demand(
      [
        "c++", "-E", "-P", "-DPACKETVER=\(clientDate)", "-include", "\(tree)/src/config/packets.hpp",
        folder + "/table.cpp",
      ],
      folder: folder)
    return lines(of: Array(output.utf8))
  }

  private static func lines(of bytes: [UInt8]) -> [ArraySlice<UInt8>] { bytes.split(separator: UInt8(ascii: "\n")) }

  private static func words(of line: ArraySlice<UInt8>) -> [String] {
    line.split { !(48...57 ~= $0 || 65...90 ~= $0 || 97...122 ~= $0 || $0 == UInt8(ascii: "_")) }
      .map { String(decoding: $0, as: UTF8.self) }
  }

  private static func number(_ word: String) -> Int? { word.hasPrefix("0x") ? Int(word.dropFirst(2), radix: 16) : nil }
}
