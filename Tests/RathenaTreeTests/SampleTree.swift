import Foundation
import Glibc

/// A small rAthena tree with the stock settings that matter, removed at the end of its life.
final class SampleTree {
  let root: String

  init() throws {
    root =
      FileManager.default.temporaryDirectory.path + "/rathena-tree-\(getpid())-\(UInt64.random(in: .min ... .max))"
    for program in ["login-server", "char-server"] { try write(program, "") }
    try write("map-server", "athena-mesh-extension/1\0template\0")
    try write(
      "conf/char_athena.conf",
      """
      // Stock lines.
      userid: s1
      passwd: p1
      //bind_ip: 127.0.0.1
      char_port: 6121   // for players
      import: conf/import/char_conf.txt
      """)
    try write("conf/login_athena.conf", "use_MD5_passwords: no\nimport: conf/import/login_conf.txt\n")
    try write("conf/subnet_athena.conf", "// ranges\nsubnet: 255.0.0.0:127.0.0.1:127.0.0.1\n")
    try write(
      "conf/packet_athena.conf",
      "stall_time: 60\nenable_ip_rules: yes\norder: deny,allow\n// allow: 127.0.0.1\nimport: conf/import/packet_conf.txt\n"
    )
    try write("conf/map_athena.conf", "import: conf/import/map_conf.txt\n")
    try write(
      "conf/inter_athena.conf",
      "map_server_ip: 127.0.0.1\nmap_server_port: 1\nmap_server_db: ragnarok\nimport: conf/import/inter_conf.txt\n")
    try write("conf/import/char_conf.txt", "// mine\nserver_name: Izlude\n")
    try write("src/common/mmo.hpp", "struct s_point_str last_point;\n")
    try write("src/config/packets.hpp", "#ifndef PACKETVER\n\t#define PACKETVER 20211103\n#endif\n")
  }

  deinit { try? FileManager.default.removeItem(atPath: root) }

  func write(_ name: String, _ text: String) throws {
    let url = URL(filePath: "\(root)/\(name)")
    try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try Data(text.utf8).write(to: url)
  }

  func text(_ name: String) throws -> String { try String(contentsOfFile: "\(root)/\(name)", encoding: .utf8) }

  func remove(_ name: String) throws { try FileManager.default.removeItem(atPath: "\(root)/\(name)") }
}
