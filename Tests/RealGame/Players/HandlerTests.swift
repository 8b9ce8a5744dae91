import MeshLab

/// Checks that the inventory classes every handler of the tree for a client's packet or a char-server's frame.
struct HandlerTests {
  private static let classes: Set<String> = ["Local", "Across shards", "Needs one shard"]

  let game: Game

  func check() {
    game.test("handlers") {
      let table = try ClassTable("handlers", classes: Self.classes, options: game.options)
      let packets = Self.handlers(in: ["clif_packetdb.hpp", "clif_shuffle.hpp"].flatMap(source))
      try table.require(packets, kind: "handlers of client packets")
      try table.require(Self.frames(in: ["chrif.cpp", "intif.cpp"].flatMap(source)), kind: "frames of the char-server")
      let planted = Array("parseable_packet( ID, sizeof( struct P ), own_handler, 0 );\n case 0x38F0: own(fd);".utf8)
      let found = table.unclassed(Self.handlers(in: planted) + Self.frames(in: planted))
      guard found == ["own_handler", "38f0"] else { throw LabError("of two new handlers, it finds \(found)") }
    }
  }

  /// For all versions of the client.
  private static func handlers(in text: [UInt8]) -> [String] {
    let names = statements("parseable_packet(", in: text).compactMap { $0.split(separator: ",").dropFirst(2).first }
    return Set(names).subtracting(["NULL", "nullptr"]).map { String($0.trimmingPrefix("clif_parse_")) }.sorted()
  }

  private static func frames(in text: [UInt8]) -> [String] {
    statements("case0x", in: text).map { $0.prefix(while: \.isHexDigit).lowercased() }.filter { $0.count == 4 }
  }

  /// The rest of each line that begins with `start`, without white space.
  private static func statements(_ start: String, in text: [UInt8]) -> [String] {
    text.split(separator: UInt8(ascii: "\n")).map { $0.filter { $0 > UInt8(ascii: " ") } }
      .filter { $0.starts(with: start.utf8) }.map { String(decoding: $0.dropFirst(start.count), as: UTF8.self) }
  }

  private func source(_ name: String) -> [UInt8] { Files.bytes("\(game.options.tree)/src/map/\(name)") }
}
