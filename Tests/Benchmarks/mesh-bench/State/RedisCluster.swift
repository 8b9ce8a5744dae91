import Glibc
import MeshLab

/// Redis as a cluster: three masters with a replica each. All writers write keys of one master, which is killed; its
/// replica becomes master. A SET counts when it is answered: with its master gone a replica has nobody to WAIT for.
struct RedisCluster: FailoverPeer {
  private static let slots = 16_384
  /// The first master of a new cluster has these, and whoever takes over from it.
  private static let firstSlots = 0..<slots / 3

  let peers: StatePeers
  /// Words in keys that put them into those slots, one for each writer.
  private let tags = (0..<1_000).map(String.init).filter { firstSlots.contains(slot(of: $0)) }

  var ports: [UInt16] { peers.ports }

  init(_ peers: StatePeers) { self.peers = peers }

  /// Others, its replica too, name it instead of answering.
  var leader: Int? {
    ports.firstIndex { get(key(0, -1), at: $0)?.hasPrefix("$") == true }
  }

  func kill(_ member: Int) { peers.kill(member) }

  func restart(_ member: Int) throws(LabError) {
    try peers.restart(member)
    try peers.waitForRedisCluster()
  }

  func key(_ writer: Int, _ sequence: Int) -> String { "{\(tags[writer])}/\(sequence)" }

  func write(_ key: String, _ value: String) -> String {
    "*3\r\n$3\r\nSET\r\n$\(key.utf8.count)\r\n\(key)\r\n$\(value.utf8.count)\r\n\(value)\r\n"
  }

  /// `+OK`, `-MOVED 5 127.0.0.1:17001`, or another refusal.
  func answer(_ bytes: ArraySlice<UInt8>) -> (length: Int, outcome: FailoverOutcome)? {
    guard let end = bytes.firstIndex(of: 0x0a) else { return nil }
    let line = String(decoding: bytes[..<end].filter { $0 != 0x0d }, as: UTF8.self)
    let port = line.hasPrefix("-MOVED") ? line.split(separator: ":").last.flatMap { UInt16($0) } : nil
    return (end + 1 - bytes.startIndex, line == "+OK" ? .acknowledged : .elsewhere(port))
  }

  func holds(_ key: String, _ value: String) -> Bool {
    ports.contains { get(key, at: $0)?.contains("\r\n\(value)\r\n") == true }
  }

  private func get(_ key: String, at port: UInt16) -> String? {
    BenchExchange.text(port, "*2\r\n$3\r\nGET\r\n$\(key.utf8.count)\r\n\(key)\r\n") { text in
      // A value has a line of its own after its length; everything else is one line.
      text.hasSuffix("\r\n")
        && (!text.hasPrefix("$") || text.hasPrefix("$-1") || text.split(separator: "\r\n").count > 1)
    }
  }

  /// CRC16 (XMODEM) of the tag, as the cluster's specification has it.
  private static func slot(of tag: String) -> Int {
    var sum: UInt16 = 0
    for byte in tag.utf8 {
      sum ^= UInt16(byte) << 8
      for _ in 0..<8 { sum = sum & 0x8000 != 0 ? sum << 1 ^ 0x1021 : sum << 1 }
    }
    return Int(sum) % slots
  }
}
