import RathenaTree
import WorldData

/// The readers of an rAthena build's files, and a world in format 2.
enum BuildFuzz {
  static let texts: [String] = [
    "to-client 0x0bf7 12 // mine\nto-char 0x5004 variable\n",
    "A = -I..\nifeq ($(A),x)\nA += -DB\nelse\nendif\nobj/%.o: %.cpp\n\t@g++ $(A) -D \"C=1\" -c $<\n",
    "#include <a>\n/* x */\n#if !defined(A) && (B + 1 > 0)\n#define A \\\n 0x10 // y\n#else\n#undef A\n#endif\n",
    "# 1 \"a\"\nvoid g() { int n = 2; p.packetType = a ? n : 3; p->length += 4; clif_send(&p, (int)sizeof(p)); "
      + "(*(uint16*)(wdata + (0))) = static_cast<int>(n); WFIFOSET(fd, packet_db[n].len); }",
    "struct s { std::map<int, t_tick> d; }; TIMER_FUNC(f) { if (DIFF_TICK(sd->a, tick) > 0) sd->b[1] = (int)n; "
      + "auto& e = sd->c; e.d.at(1) = x ? gettick() + 1 : 0; sd->a = add_timer(tick, f, sd->id, 0); }",
    "int t[] = {1, -1}; void g() { if ((rdata_pos) < 4) n += 1; RFIFOSKIP(fd, n); } "
      + "void f() { if (cmd == 1) { g(); } switch (cmd) { case 2: case 3: g(); default: ; } }",
  ]

  static var world: [UInt8] {
    var world = FuzzMaps.shared.bundle.document.world
    var profile = BuildProfile(clientDate: 2022_04_06, isRenewal: true)
    profile.toClient = [0x91: 22, 0x8d: -1]
    profile.layout = ["item": 88, "item.id": 0]
    let (rules, maps) = (world.tree?.listing, world.maps.map(\.name))
    world.tree?.profile = profile
    world.tree?.rules = rules
    world.tree?.instanceMaps = maps
    world.tree?.facts.castles[3] = maps.first
    world.tree?.facts.bonusScripts = [Array("bonus bStr,1;".utf8)]
    var catalogue = ClientCatalogue()
    (catalogue.supportContact, catalogue.exclusions) = ("help@example.org", ["*.ini"])
    catalogue.files = ["BGM/01.mp3", "data.grf"].map { ClientFile(path: $0, size: 3, hash: world.maps[0].address) }
    catalogue.neighbours = [maps[0]: [maps[1], maps[2]], maps[2]: [maps[0]]]
    world.catalogue = catalogue
    guard let document = try? SignedWorld(unsigned: world) else { preconditionFailure("the seed is a valid world") }
    return document.bytes
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    let bytes = [UInt8](input)
    keep((try? LengthOverrides(bytes)) == nil ? 0 : 1)
    keep((try? CarriedFields(bytes))?.lines.count ?? 0)
    let header: [UInt8] = Array("struct map_session_data { t_tick a; int *b; s c; ".utf8) + bytes + [0x0a, 0x7d]
    let files: [String: [UInt8]] = ["src/map/pc.hpp": header, "src/map/mod.hpp": bytes]
    keep((try? ForkFields(files: files, answers: CarriedFields([])))?.source?.count ?? 0)
    let command = CompileCommand(makefile: String(decoding: bytes, as: UTF8.self), root: "/")
    var macros = MacroReader(options: command?.options ?? [])
    macros.read(bytes) { _ in Array(bytes.prefix(32)) }
    keep(macros.number("A") ?? 0)
    let source = SourceTokens(bytes)
    keep(SendSite.all(in: source).count)
    keep((LinkFrame.table("t", from: 0, in: source) + LinkFrame.branches(of: "f", in: source)).count)
  }
}
