import RathenaTree
import Testing
import WorldData

@Suite("Measuring the frames that carry structs")
struct FrameShapeTests {
  /// With a device in 2afd and 2b05, a 32-bit length in 388a, and another flag in `s_storage`.
  private func fork() throws -> ToyBuild {
    let toy = try ToyBuild()
    try toy.edit(
      "common/mmo.hpp", "char dirty, status; short amount; int lock,",
      "char dirty, more, status; short amount; char lock; int")
    try toy.edit(
      "common/mmo.hpp", "void WFIFOSET(",
      """
      typedef unsigned uint32; void take(void*);
      #define AT(fd, at) (sockets[fd].rdata + sockets[fd].rdata_pos + (at))
      #define LONG(fd, at) (*(uint32*)AT(fd, at))
      #define DEVICE (18 + 16)
      void WFIFOSET(
      """)
    try toy.edit(
      "map/chrif.cpp", "void added(",
      "void chrif_authok(int fd) { take(AT(fd, 25)); take(AT(fd, 25 + DEVICE)); }\nvoid added(")
    // The answer's fields are not those of the frame.
    try toy.edit(
      "char/char_mapif.cpp", "void save(",
      """
      void chmapif_parse_reqsavechar(int fd) {
        take(AT(fd, 13)); (*(uint32*)(sockets[fd].wdata + sockets[fd].wdata_size + (2))) = 0;
      }
      void save(
      """)
    try toy.edit("char/char_mapif.cpp", "/* more */", "case 0x2b05: RFIFOSKIP(fd, 53 + DEVICE); break;")
    try toy.edit(
      "map/intif.cpp", "27 };",
      """
      27 };
      void intif_parse_StorageReceived(int fd) { if (LONG(fd, 2) > 12) take(AT(fd, 10 + 2)); }
      int intif_parse(int fd, int cmd) { if (cmd == 0x388a || cmd == 0x388c) return LONG(fd, 2); return IN(fd, 2); }
      """)
    return toy
  }

  @Test func aForkThatTheMeshCanCarryHasNoProblem() throws {
    let report = try fork().measure()
    let profile = try #require(report.profile)
    #expect(report.problems == [] && profile.toCharServer == [0x2b05: 87])
    #expect(profile.layout.filter { $0.key.hasPrefix("0x") } == ["0x2afd.struct": 59, "0x388a.struct": 12])
    #expect(profile.layout["s_storage.lock"] == 6)
  }

  @Test func keysInTheConfigurationObfuscateOnlyAForkThatReadsThem() throws {
    let toy = try ToyBuild()
    try toy.tree.write("conf/import/map_conf.txt", "packet_keys: 0x1A,0x2B,0x3C\n")
    #expect(try toy.measure().profile?.isOpaque == false)
    try toy.edit("map/clif.cpp", "int clif_parse(", "unsigned clif_cryptKey_custom[3];\nint clif_parse(")
    #expect(try toy.measure().profile?.isOpaque == true)
    try toy.tree.write("conf/import/map_conf.txt", "packet_keys: default\n")
    #expect(try toy.measure().profile?.isOpaque == false)
  }

  @Test(arguments: [
    ("map/chrif.cpp", "25 + DEVICE", "25 + 200", "0x2afd has its struct at offset 225, expected 25"),
    ("char/char_mapif.cpp", "53 + DEVICE", "55 + DEVICE", "to-char 0x2b05 has length 89, expected 53"),
    ("map/intif.cpp", "10 + 2", "10 + 6", "0x388a has its struct at offset 16, expected 12"),
    ("map/intif.cpp", "cmd == 0x388c", "cmd == 0x3831", "0x3831 has a 32-bit length"),
    ("map/intif.cpp", "cmd == 0x388a || cmd == 0x388c", "cmd", "every variable frame has a 32-bit length"),
    ("common/mmo.hpp", "stor_id, state;", "stor_id, state; char u[70000];", "lower MAX_STORAGE"),
  ])
  func otherLayoutsFail(path: String, old: String, new: String, expected: String) throws {
    let toy = try fork()
    try toy.edit(path, old, new)
    let problem = try #require(try toy.measure().problems.first)
    #expect(problem.severity == .failure && problem.details.contains { $0.contains(expected) }, "\(problem)")
  }
}
