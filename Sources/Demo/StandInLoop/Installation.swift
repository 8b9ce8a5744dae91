import EventLoop
import FoundationEssentials
import StandIn
import Wire

/// A folder that looks like an installed rAthena to whoever builds a world from it or starts map-servers in it.
package enum Installation {
  /// Names of stock maps.
  package static let usualMaps = ["prontera", "prt_in", "izlude", "geffen", "payon", "morocc", "alberta", "aldebaran"]

  /// - Parameter program: absolute path of the program whose commands `map-server` and `char-server` are the servers.
  package static func make(at path: String, maps: [String] = usualMaps, program: String) throws {
    for folder in ["", "/conf", "/conf/import", "/db", "/db/import", "/db/re", "/db/pre-re", "/npc"] {
      try makeFolder(path + folder)
    }
    let quoted = "'" + program.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    for server in ["map-server", "char-server"] {
      // The process keeps its number, and signals reach it.
      try write("#!/bin/sh\nexec \(quoted) \(server) \"$@\"\n", to: "\(path)/\(server)", mode: 0o755)
    }
    try write(
      """
      // Stand-in for rAthena's file of this name, with the keys that a stand-in reads.
      userid: s1
      passwd: p1
      char_ip: 127.0.0.1
      char_port: 6121
      map_ip: 127.0.0.1
      map_port: 5121
      import: conf/maps_athena.conf
      import: conf/import/map_conf.txt

      """, to: "\(path)/conf/map_athena.conf")
    try write(maps.map { "map: \($0)\n" }.joined(), to: "\(path)/conf/maps_athena.conf")
    for file in [
      "inter_athena.conf", "battle_athena.conf", "script_athena.conf", "log_athena.conf", "packet_athena.conf",
      "char_athena.conf", "import/map_conf.txt", "import/inter_conf.txt", "import/battle_conf.txt",
      "import/packet_conf.txt", "import/char_conf.txt",
    ] {
      try write("// Stand-ins read nothing of this file.\n", to: "\(path)/conf/\(file)")
    }
    try Files.replace("\(path)/db/map_cache.dat", with: mapCache(maps), mode: 0o644)
    for folder in ["import", "re", "pre-re"] {
      try Files.replace("\(path)/db/\(folder)/map_cache.dat", with: mapCache([]), mode: 0o644)
    }
  }

  /// In cells. One block of a zlib stream that is not compressed holds them.
  private static let mapSide = 250

  /// `map_cache.dat` with these maps, on which one can walk everywhere.
  private static func mapCache(_ maps: [String]) -> [UInt8] {
    let cells = mapSide * mapSide
    let stream = 2 + 5 + cells + 4
    let size = 8 + maps.count * (12 + 8 + stream)
    return .written(size) {
      $0.u32(UInt32(size))
      $0.u16(UInt16(maps.count))
      $0.u16(0)
      for map in maps {
        $0.append(Array((Array(map.utf8) + [UInt8](repeating: 0, count: 12)).prefix(12)))
        $0.u16(UInt16(mapSide))
        $0.u16(UInt16(mapSide))
        $0.u32(UInt32(stream))
        $0.u16(0x0178)
        $0.u8(1)
        $0.u16(UInt16(cells))
        $0.u16(~UInt16(cells))
        $0.zeros(cells)
        // Adler-32 of zeros, big-endian: their number, and 1.
        $0.u32(UInt32(cells << 16 | 1).byteSwapped)
      }
    }
  }

  private static func makeFolder(_ path: String) throws {
    do throws(UVError) { try Files.makeDirectory(path, mode: 0o755) } catch  where error == .exists {}
  }

  private static func write(_ text: String, to path: String, mode: UInt32 = 0o644) throws {
    try Files.replace(path, with: [UInt8](text.utf8), mode: mode)
  }

  /// Absolute path of the program that runs, whatever it was called by.
  package static func ownProgram() throws -> String {
    try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
  }
}
