import Foundation
import RathenaTree

/// Compilable sources with the shapes that the probe looks for.
struct ToyBuild {
  /// clang++ comes with Swift.
  static let compilers = ["g++", "clang++"].filter { name in
    (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").contains {
      FileManager.default.isExecutableFile(atPath: "\($0)/\(name)")
    }
  }

  let tree: SampleTree

  init(compiler: String = compilers.first ?? "c++", options: String = "") throws {
    tree = try SampleTree()
    try tree.write(
      "src/map/Makefile",
      "PATHS = -I..\nobj/%.o: %.cpp\n\t@echo $<\n\t@\(compiler) -std=c++17 $(PATHS) \(options) -c $<\n")
    try tree.write("src/common/mmo.hpp", ToyBuild.header)
    try tree.write("src/custom/extra.inc", "// extra\n")
    for (path, text) in ToyBuild.units { try tree.write("src/" + path, "#include <common/mmo.hpp>\n\(text)\n") }
    try link()
  }

  func link() throws { for name in ["map-server", "char-server"] { try tree.write(name, "built") } }

  func edit(_ path: String, _ old: String, _ new: String) throws {
    let text = try tree.text("src/" + path)
    precondition(text.contains(old))
    try tree.write("src/" + path, text.replacing(old, with: new))
    try link()
  }

  func measure() throws -> BuildReport { try BuildProbe(root: tree.root, cacheFolder: tree.root + "/cache").measure() }

  private static let header = """
    #include "../config/packets.hpp"
    #ifndef PRERE
    #define RENEWAL
    #endif
    #define NAME_LENGTH 24
    #define MAP_NAME_LENGTH_EXT 16
    typedef unsigned short uint16; typedef long time_t;
    enum { TABLE_STORAGE = 3, TABLE_GUILD_STORAGE };
    struct s_point_str { char map[16]; short x, y; };
    struct mmo_charstatus { int char_id, account_id, partner_id, party_id, guild_id, name, sex, zeny, hp, base_level; s_point_str last_point, save_point; };
    struct bonus_script_data { int tick, flag, icon, type; };
    struct mail_message { int id, send_id, send_name, dest_id, title, body, timestamp, zeny; };
    struct s_storage { char dirty, status; short amount; int lock, id, type; short max_amount, stor_id, state; };
    struct s_pet { int front[2], pet_id; }; struct s_homunculus { int front[6], hom_id, char_id; };
    struct s_mercenary { int mercenary_id, char_id; }; struct s_elemental { int elemental_id, char_id; };
    struct party_member { int account_id, char_id, name[12]; }; struct party { int front[8]; party_member member[12]; };
    struct guild_member { int account_id, char_id; short front[13], position; int name[11]; };
    struct guild_position { int name[6], mode, rest[2]; }; struct mmo_guild { int front[22]; guild_member member[76]; };
    struct mail_data { int front[2]; mail_message msg[30]; };
    struct auction_data { int auction_id, seller_id, seller_name; }; struct clan { char front[70], connect_member, rest[4201]; };
    extern struct Socket { char *wdata, *rdata; int size, rdata_pos, wdata_size; } *sockets;
    #define OUT(fd, at) (*(uint16*)(sockets[fd].wdata + (at)))
    #define IN(fd, at) (*(uint16*)(sockets[fd].rdata + (at)))
    #define REST(fd) (sockets[fd].size - sockets[fd].rdata_pos)
    void WFIFOSET(int, int); void RFIFOSKIP(int, int); void clif_send(void*, int);

    """

  private static let units = [
    "map/clif.cpp": """
    struct { int len; } packet_db[9999]; void packetdb_addpacket(int, int, ...);
    unsigned clif_cryptKey[] = { 0, 0, 0 };
    int clif_parse(int cryptKey) { return cryptKey; }
    #define HANDLE(id, length, name) { void clif_parse_##name(); packetdb_addpacket(id, length, clif_parse_##name, 2, 6, 10); }
    struct Fixed { short packetType; char text[NAME_LENGTH]; };
    struct List { short packetType, packetLength; };
    constexpr int twice(int n) { return 2 * n; }
    void registerAll() {
      HANDLE(0x436, 19, WantToConnection) HANDLE(0x7d, 2, LoadEndAck) HANDLE(0x360, 6, TickSend)
      HANDLE(0x438, 10, UseSkillToId) HANDLE(0x366, 10, UseSkillToPos) HANDLE(0x17e, -1, GuildMessage)
    #if PACKETVER >= 20220000
      HANDLE(0x436, 23, WantToConnection)
    #endif
      packetdb_addpacket(0xf01, sizeof(List), nullptr); packetdb_addpacket(0xf04, twice(7), nullptr);
    }
    #define SEND(id, length) OUT(fd, 0) = id; WFIFOSET(fd, length);
    void basics(int fd) { SEND(0x7f, 6) SEND(0x81, 3) SEND(0x91, 22) SEND(0x2eb, 13) SEND(0xac7, 156) }
    void structs(bool flag, List* list) {
      if (flag) { Fixed p; p.packetType = list ? 0xf01 : 0xf02; clif_send(&p, sizeof(p)); }
      else { List* p = list; p->packetType = 0xf03; p->packetLength = 4; clif_send(p, p->packetLength); }
    }
    void raw(int fd, int count) {
      const char* text = "} WFIFOSET(";
      int cmd = 0xf04; SEND(cmd, packet_db[cmd].len)
      OUT(fd, 0) = 0xf05; OUT(fd, 2) = (uint16)count; WFIFOSET(fd, count);
    }
    """,
    "map/script.cpp": "#include <custom/extra.inc>",
    "map/intif.cpp": "int packet_len_table[] = { -1, -1, 27 };",
    "map/chrif.cpp": """
    int packet_len_table[] = { 99, 3, 5 };
    void chrif_hello(int fd) { OUT(fd, 0) = 0x2af8; WFIFOSET(fd, 60); }
    void added(int fd) { int size = 2 + 9, at = 2; if (REST(fd) < size) return; at += 9; RFIFOSKIP(fd, at); }
    void chrif_parse(int fd, int cmd) { /* more */ switch (cmd) { case 0x2af9: break; } }
    """,
    "char/inter.cpp": "int inter_recv_packet_length[] = { -1, -1, 7, 0, 0, 0, 0, 14 + NAME_LENGTH };",
    "char/char_mapif.cpp": """
    void save(int fd) { int size = IN(fd, 2); RFIFOSKIP(fd, size); }
    void chmapif_parse(int fd) { switch (IN(fd, 0)) { case 0x2b01: save(fd); break; /* more */ case 0x2b26: RFIFOSKIP(fd, 20); } }
    """,
  ]
}
