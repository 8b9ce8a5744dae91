import Control
import EventLoop
import Glibc
import KeyStore
import SystemPackage

/// Collects the core dumps of map-servers in one folder, and keeps the newest.
package struct CoreFiles: Sendable {
  package static let limit: Int = 2

  private let folder: String

  package init(dataFolder: String) { folder = dataFolder + "/cores" }

  /// Returns the core's new path, or why there is none. It moves no data, so it may run on the loop.
  ///
  /// - Parameters:
  ///   - directory: the map-server's working folder.
  ///   - process: its number, which rises with every start.
  ///   - pattern: the kernel's `core_pattern`.
  package func collect(from directory: String, process: UInt64, pattern: String) -> (path: String?, note: String?) {
    if pattern.hasPrefix("|") || pattern.hasPrefix("@") {
      let program = pattern.dropFirst().prefix { $0 != " " }
      return (nil, program.hasSuffix("systemd-coredump") ? "see coredumpctl on the host" : "handed to \(program)")
    }
    guard !pattern.contains("/") else { return (nil, "the host's kernel writes cores to \(pattern)") }
    guard let found = CoreFiles.find(in: directory, pattern: pattern) else {
      return (nil, "none was written; check the disk, and the node's hard limit (ulimit -Hc, LimitCORE)")
    }
    try? PrivateFile.makeFolder(folder)
    let path = "\((try? PrivateFile.whole(folder)) ?? folder)/\(process)"
    return (rename(found, path) == 0 ? path : found, nil)
  }

  /// Whether `collect` can be called while the kernel is still writing.
  package func canCollect(from directory: String, pattern: String) -> Bool {
    pattern.contains("/") || CoreFiles.find(in: directory, pattern: pattern) != nil
  }

  private static func find(in directory: String, pattern: String) -> String? {
    let names = ((try? Files.list(directory)) ?? []).filter { $0.hasPrefix(pattern.prefix { $0 != "%" }) }
    return names.map { "\(directory)/\($0)" }.first(where: isFreshCore)
  }

  /// The folder may be the operator's own tree, and its links lead to the operator's files.
  private static func isFreshCore(_ path: String) -> Bool {
    let header = try? FileDescriptor.reading(path, [.noFollow, .nonBlocking]) { file in
      try file.stat().st_mtim.tv_sec > time(nil) - 600 ? file.bytes(upTo: 18, at: 0) : []
    }
    guard let header, header.count == 18 else { return false }
    let coreType: UInt8 = 4
    return header.starts(with: "\u{7f}ELF".utf8) && header[16] == coreType
  }

  /// On the pool.
  package func prune() {
    let numbers = ((try? Files.list(folder)) ?? []).compactMap { UInt64($0) }
    for number in numbers.sorted().dropLast(CoreFiles.limit) { try? Files.remove("\(folder)/\(number)") }
  }
}
