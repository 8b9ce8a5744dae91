import EventLoop
import Foundation
import Glibc
import RathenaProtocol
import StandIn
import StandInLoop
import Testing
import WorldData

@Suite("What stand-ins read and write")
struct ValueTests {
  @Test("a flat object is read as it was written")
  func flatObject() {
    let object = FlatObject(["a": "x \"y\" \\ \u{1} ä", "b": -12, "c": .flag(true)])
    #expect(object.line == #"{"a":"x \"y\" \\ \u0001 ä","b":-12,"c":true}"#)
    #expect(FlatObject(line: object.line) == object)
    #expect(FlatObject(line: #" { "b" : 7 , "b" : 8 } "#)?.number("b") == 8)
    #expect(FlatObject(line: "{}")?.fields.isEmpty == true)
  }

  @Test(
    "what is no flat object is refused",
    arguments: ["", "{", "{}x", #"{"a"}"#, #"{"a":}"#, #"{"a":[1]}"#, #"{"a":1,}"#, #"{"a":"x}"#, #"{"a":1.5}"#, "[]"])
  func noObject(line: String) { #expect(FlatObject(line: line) == nil) }

  @Test("configuration as a supervisor writes it")
  func configuration() throws {
    let files = [
      "map.conf": """
      // ours
      import: conf/map_athena.conf
      delmap: all
      map: geffen
      map: payon.gat
      map_ip: 127.0.0.9   // the door
      bind_ip: 127.0.0.1
      map_port: 17003
      char_port:17002
      userid: us
      prevent_logout: 25
      """,
      "conf/map_athena.conf":
        "userid: s1\npasswd: p9\nmap: prontera\nsave_settings: 4095\nstdout_with_ansisequence: no\n",
    ]
    var settings = StockMapServer.Settings()
    try settings.read("map.conf") { files[$0] }
    #expect(settings.maps.map(\.description) == ["geffen", "payon"])
    #expect(settings.address == LinkAddress(ipv4: 0x7f00_0009, port: 17_003))
    #expect(settings.bindAddress == 0x7f00_0001)
    #expect(settings.charServer == LinkAddress(ipv4: 0x7f00_0001, port: 17_002))
    #expect(settings.user == "us" && settings.password == "p9")
    #expect(settings.preventLogoutMilliseconds == 25)
  }

  @Test(
    "what cannot be meant is told with its place",
    arguments: [
      ("map_port: high", "a:1: map_port cannot be \"high\""), ("\nmap: a_name_of_far_too_many", "a:2: map"),
      ("import: b", "cannot read b"), ("import: a", "a is imported by itself"),
    ])
  func faults(text: String, fault: String) {
    var settings = StockMapServer.Settings()
    #expect {
      try settings.read("a") { $0 == "a" ? text : nil }
    } throws: { "\($0)".hasPrefix(fault) }
  }

  private func withFolder(_ body: (String) throws -> Void) throws {
    var template = Array("/tmp/standin-XXXXXX".utf8CString)
    try #require(mkdtemp(&template) != nil)
    let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    defer { try? FileManager.default.removeItem(atPath: path) }
    try body(path)
  }

  @Test("characters are in the file after a kill in the middle of a line")
  func characterFile() throws {
    try withFolder { folder in
      let path = folder + "/characters"
      var character = GameCharacter(
        player: PlayerKey(account: 1, character: 2), name: "Ä \"b\"",
        place: Place(map: StockCharServer.towns[0], x: 3, y: 4))
      let file = try CharacterFile(path: path)
      #expect(file.characters.isEmpty)
      try file.append(character.record)
      character.zeny = 5
      character.counter = 6
      try file.append(character.record)
      file.close()
      let whole = try Files.read(path, atMost: 10_000)
      try Files.replace(path, with: whole + character.record.line.utf8.prefix(40))

      let again = try CharacterFile(path: path)
      #expect(again.characters == [character])
      try again.append(character.record)
      again.close()
      #expect(try Files.read(path, atMost: 10_000) == whole + Array((character.record.line + "\n").utf8))

      try Files.replace(path, with: Array("{}\n".utf8))
      #expect { try CharacterFile(path: path) } throws: { "\($0)" == "\(path):1: not a character" }
    }
  }

  @Test("an installation has what a map-server is started with")
  func installation() throws {
    try withFolder { folder in
      for _ in 0..<2 { try Installation.make(at: folder + "/ra", maps: ["alpha", "beta"], program: "/usr/bin/it's") }
      #expect(try Files.information(folder + "/ra/map-server").mode == 0o755)
      var settings = StockMapServer.Settings()
      try settings.read("conf/map_athena.conf") { path in
        (try? Files.read(folder + "/ra/" + path, atMost: 10_000)).map { String(decoding: $0, as: UTF8.self) }
      }
      #expect(settings.maps.map(\.description) == ["alpha", "beta"])
      let cache = try MapCache(try Files.read(folder + "/ra/db/map_cache.dat", atMost: 1 << 20))
      #expect(cache.entries.map(\.name.description) == ["alpha", "beta"])
      for entry in cache.entries { #expect(try cache.object(entry).size.cells == 62_500) }
    }
  }
}
