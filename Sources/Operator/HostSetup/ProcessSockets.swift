import Configuration
import Glibc
import KeyStore

/// The TCP sockets of a process at one moment, as /proc shows them. rAthena uses only IPv4.
struct ProcessSockets {
  private struct Row {
    /// `ADDRESS:PORT`, in hexadecimal.
    let local: Substring
    let remote: Substring
    let isListener: Bool
    let hasUnsent: Bool
    let hasUnread: Bool
    let inode: UInt64?

    init?(_ line: [UInt8]) {
      let fields: [Substring] = line.split(separator: 0x20).prefix(10).map { Substring(decoding: $0, as: UTF8.self) }
      guard fields.count == 10 else { return nil }
      (local, remote, isListener, inode) = (fields[1], fields[2], fields[3] == "0A", UInt64(fields[9]))
      (hasUnsent, hasUnread) = (!fields[4].hasPrefix("00000000"), !fields[4].hasSuffix("00000000"))
    }
  }

  /// Of the whole network namespace.
  private var rows: [Row] = []
  /// By descriptor.
  private var own: [UInt64: Row] = [:]

  init(of process: Int32) {
    var descriptors: [UInt64: UInt64] = [:]
    for name in (try? FolderWalk.names(in: "/proc/\(process)/fd")) ?? [] {
      var status: stat = stat()
      guard stat("/proc/\(process)/fd/\(name)", &status) == 0, status.st_mode & S_IFMT == S_IFSOCK else { continue }
      descriptors[UInt64(status.st_ino)] = UInt64(name)
    }
    guard let table = fopen("/proc/\(process)/net/tcp", "re") else { return }
    defer { fclose(table) }
    var line: [CChar] = Array(repeating: 0, count: 256)
    while fgets(&line, Int32(line.count), table) != nil {
      // A website leaves thousands of sockets in the state TIME_WAIT.
      guard strstr(line, " 06 0") == nil, let row = Row(line.withUnsafeBytes { Array($0) }) else { continue }
      rows.append(row)
      if let descriptor = row.inode.flatMap({ descriptors[$0] }) { own[descriptor] = row }
    }
  }

  var isListening: Bool { own.values.contains(where: \.isListener) }
  var hasClients: Bool { !clients.isEmpty }
  var hasUnreadInput: Bool { clients.contains(where: \.hasUnread) }

  /// The descriptor of the connection that the process has made to this port.
  func link(to port: UInt16) -> UInt64? {
    let ports: Set<Substring> = listeningPorts
    return own.first { UInt16($1.remote.suffix(4), radix: 16) == port && !ports.contains($1.local.suffix(4)) }?.key
  }

  /// Whether the other end has yet to read something. Of another machine, only the arrival is known.
  func isSending(on descriptor: UInt64) -> Bool {
    guard let link = own[descriptor] else { return false }
    return link.hasUnsent || rows.contains { $0.hasUnread && $0.local == link.remote && $0.remote == link.local }
  }

  private var listeningPorts: Set<Substring> { Set(own.values.filter(\.isListener).map { $0.local.suffix(4) }) }

  private var clients: [Row] {
    let ports: Set<Substring> = listeningPorts
    return own.values.filter { !$0.isListener && ports.contains($0.local.suffix(4)) }
  }
}
