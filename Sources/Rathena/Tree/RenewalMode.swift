import Control
import Synchronization
import SystemPackage

/// Tells a renewal tree from a pre-renewal tree without running a compiler.
package enum RenewalMode {
  /// The script list that a map-server of each mode loads.
  static let scriptLists: [String] = ["npc/re/scripts_main.conf", "npc/pre-re/scripts_main.conf"]

  package static func isRenewal(_ root: String) -> Bool { ofProgram(root + "/map-server") ?? ofSources(root) }

  /// The start of the path of each mode's map cache, for programs with their own script list. The compiler may keep only
  /// 16 bytes together.
  private static let mapCaches: [String] = ["db/re/map_cache", "db/pre-re/map_ca"]

  /// Each reading of the inter configuration asks, and a search reads megabytes.
  private static let lastProgram: Mutex<(path: String, stamp: TreeStamp, isRenewal: Bool)?> = Mutex(nil)

  private static func ofProgram(_ path: String) -> Bool? {
    if let last = lastProgram.withLock({ $0 }), last.path == path, last.stamp.isCurrent { return last.isRenewal }
    let start: UInt64 = TreeStamp.now
    guard let isRenewal = search(path) else { return nil }
    lastProgram.withLock { $0 = (path, TreeStamp(of: [path], readSince: start), isRenewal) }
    return isRenewal
  }

  /// The program contains the name of exactly one script list and one map cache.
  private static func search(_ path: String) -> Bool? {
    try? FileDescriptor.reading(path, .nonBlocking) { file -> Bool? in
      let (size, overlap) = (1 << 20, 64)
      var offset = 0
      while case let chunk = try file.bytes(upTo: size, at: offset), !chunk.isEmpty {
        for names in [scriptLists, mapCaches] {
          if let mode = names.firstIndex(where: { RuleText.offset(of: $0, in: chunk) != nil }) { return mode == 0 }
        }
        offset += size - overlap
      }
      return nil
    }
  }

  private static func ofSources(_ root: String) -> Bool {
    if let status = try? TreePath.content("config.status", in: root), RuleText.offset(of: "-DPRERE", in: status) != nil
    {
      return false
    }
    return !["src/custom/defines_pre.hpp", "src/config/renewal.hpp"].contains { path in
      ((try? TreePath.content(path, in: root)) ?? []).split(separator: 0x0a).contains { line in
        line.split(whereSeparator: ConfigurationDialect.isSpace).map { String(decoding: $0, as: UTF8.self) }
          .starts(with: ["#define", "PRERE"])
      }
    }
  }
}
