import Hashing
import Testing
import Wire
import WorldData

@Suite struct ClientCatalogueTests {
  private let plain: World
  private var world: World

  init() throws {
    var plain = Made.world(try Made.maps(3), version: 7)
    plain.tree = try Made.tree()
    plain.tree?.instanceMaps = [.of("1@tower")]
    self.plain = plain
    let names = plain.maps.map(\.name)
    var catalogue = ClientCatalogue()
    catalogue.supportContact = "hilfe@bär.example"
    catalogue.files = [Self.file("BGM/01.mp3"), Self.file("data.grf", size: 5 << 30)]
    catalogue.neighbours = [names[0]: [names[2], names[1]], names[2]: [names[0]]]
    catalogue.exclusions = ["staff-only"]
    world = plain
    world.catalogue = catalogue
  }

  private static func file(_ path: String, size: UInt64 = 3) -> ClientFile {
    ClientFile(path: path, size: size, hash: Array(path.utf8).withUnsafeBytes { Digest(of: $0) })
  }

  private func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
    withUnsafeBytes(of: number.littleEndian, Array.init)
  }
  private func bytes(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + text.utf8 }
  private func bytes(_ digest: Digest) -> [UInt8] { digest.withBytes(Array.init) }

  @Test func theDocumentHasExactlyTheFieldsOfTheProtocol() throws {
    var body: [UInt8] = Array("MWC\0".utf8) + bytes(Made.network.rawValue) + bytes(UInt64(7)) + [3]
    for map in world.maps {
      body += [bytes(map.name.text), bytes(map.size.width), bytes(map.size.height), bytes(map.address)].joined()
    }
    let contactOffset = UInt32(body.count)
    body += bytes("hilfe@bär.example") + [2]
    for file in try #require(world.catalogue).files { body += bytes(file.path) + bytes(file.size) + bytes(file.hash) }
    body += [2, 1, 2, 0, 1, 0]
    body += bytes(UInt32(20)) + bytes(contactOffset) + Array("MCC1".utf8)
    let signature = written(Signature.size) { $0.signature(body.withUnsafeBytes(Made.sign)) }

    // As a door gets it: from the bytes of another host.
    let received = try SignedWorld(Made.signed(world).bytes, for: Made.network, verify: Made.verify)
    let document = try #require(received.clientCatalogue)
    #expect(document.bytes == body + bytes(Made.operatorID) + signature)
    #expect(document.root == (Array("world/1".utf8) + body).withUnsafeBytes { Digest(of: $0) })
    #expect(try received.world == world && received == Made.signed(world))
    #expect(throws: WorldRefusal.malformed) { try SignedWorld(document.bytes, for: Made.network, verify: Made.verify) }
  }

  @Test func theCatalogueOnlyExtendsTheEncoding() throws {
    let (without, with) = (try Made.signed(plain), try Made.signed(world))
    #expect(without.clientCatalogue == nil && with.bytes.starts(with: without.bytes.dropLast(SignedWorld.trailerSize)))
    #expect(with.bytes.ranges(of: bytes(world.maps[0].address)).count == 1)
    var treeless = world
    treeless.tree = nil
    #expect(try treeless.format == 2 && SignedWorld(Made.signed(treeless).bytes).world == treeless)
  }

  @Test func hasOneEncoding() throws {
    let bytes = try SignedWorld(unsigned: world).bytes
    for bit in 0..<(bytes.count - SignedWorld.trailerSize - Signature.size) * 8 {
      guard let other = try? SignedWorld(bytes.flipping(bit: bit)) else { continue }
      #expect(try SignedWorld(unsigned: other.world).bytes == other.bytes, "bit \(bit)")
    }
    #expect(throws: WireError.self) { try SignedWorld(bytes + [0]) }
    #expect(throws: WireError.self) { try SignedWorld(Array(bytes.dropLast())) }
  }

  @Test(arguments: [
    "", "/etc/passwd", "../a", "a/../../b", "a/./b", "a//b", "a/", "a\\..\\b", "C:/a", "a:stream", ".. /a", "a.", "a ",
    "NUL", "data/con.txt", "Com1 .dll", "a\0b", "a\nb", "a*", "LPT0", "a\u{81}", String(repeating: "é", count: 128),
  ])
  func refusesAPath(_ path: String) {
    var world = world
    world.catalogue?.files = [Self.file(path)]
    #expect(ClientFile.problem(ofPath: path) != nil && world.flaw == .catalogue)
  }

  @Test(arguments: ["a..b", ".a", "console.dll", "com10", "data/유저인터페이스/a b.bmp", "data/À¯Àú/[1].bmp"])
  func acceptsAPath(_ path: String) { #expect(ClientFile.problem(ofPath: path) == nil) }

  @Test func hasLimits() throws {
    func flaw(_ change: (inout ClientCatalogue) -> Void) -> World.Flaw? {
      var (world, catalogue) = (world, ClientCatalogue())
      change(&catalogue)
      world.catalogue = catalogue
      return world.flaw
    }
    func files(_ count: Int, nameSize: Int) -> [ClientFile] {
      (0..<count).map { Self.file(String(repeating: "a", count: nameSize - 5) + "\(10_000 + $0)") }
    }
    var largest = world
    largest.catalogue?.files = files(8_192, nameSize: 39)
    largest.catalogue?.supportContact = String(repeating: "a", count: 255)
    #expect(try SignedWorld(Made.signed(largest).bytes).world == largest)
    let name = world.maps[0].name
    let changes: [(inout ClientCatalogue) -> Void] = [
      { $0.files = files(8_193, nameSize: 5) }, { $0.files = files(8_192, nameSize: 40) },
      { $0.files = [Self.file("b"), Self.file("a")] }, { $0.files = [Self.file("A"), Self.file("a")] },
      { $0.supportContact = String(repeating: "a", count: 256) }, { $0.supportContact = "\u{1b}[2J" },
      { $0.neighbours = [name: [name]] }, { $0.neighbours = [name: [.of("nowhere")]] }, { $0.neighbours = [name: []] },
      { $0.exclusions = Array(repeating: "a", count: 65) },
    ]
    for (index, change) in changes.enumerated() { #expect(flaw(change) == .catalogue, "change \(index)") }
  }

  @Test func differencesNameEachFileAndMap() {
    var next = world
    next.catalogue?.supportContact = ""
    next.catalogue?.files = [Self.file("data.grf"), Self.file("new.grf")]
    next.catalogue?.neighbours[world.maps[2].name] = [world.maps[1].name]
    let changes = WorldDifference(from: world, to: next).changes
    #expect(
      changes.map(\.what) == [
        "support_contact", "client_file BGM/01.mp3", "client_file data.grf", "client_file new.grf",
        "neighbours of \(world.maps[2].name)",
      ])
    #expect(changes.map { $0.after == "none" } == [true, true, false, false, false])
    #expect(
      WorldDifference(from: plain, to: world).changes.map(\.what) == [
        "client_catalogue", "support_contact", "client_exclusions", "client_files", "neighbours",
      ])
  }
}
