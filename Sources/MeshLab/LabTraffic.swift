import Glibc

extension Lab {
  /// Bytes that the nodes have sent each other over TCP connections that are still open, including 52 bytes of IP and TCP
  /// headers for each segment. Needs `ss` from iproute2.
  package func bytesBetweenHosts() throws(LabError) -> Int {
    let listing = try LabCommand.run("/usr/bin/env", ["ss", "-HOtinp", "state", "established"], folder: folder)
    guard listing.status == 0 else { throw LabError("ss failed: \(listing.errors)") }
    var ends: [Substring: [Substring: (node: pid_t, bytes: Int)]] = [:]
    for line in listing.output.split(separator: "\n") {
      let words = line.split(whereSeparator: \.isWhitespace)
      let nodes = members.compactMap(\.process?.identifier)
      guard words.count > 4, let node = nodes.first(where: { words[4].contains("pid=\($0),") }) else { continue }
      func counter(_ name: String) -> Int {
        words.first { $0.hasPrefix(name + ":") }.flatMap { Int($0.dropFirst(name.count + 1)) } ?? 0
      }
      ends[words[2], default: [:]][words[3]] = (node, counter("bytes_sent") + 52 * counter("segs_out"))
    }
    return ends.reduce(0) { sum, local in
      local.value.reduce(sum) { sum, remote in
        guard let peer = ends[remote.key]?[local.key], peer.node != remote.value.node else { return sum }
        return sum + remote.value.bytes
      }
    }
  }
}
