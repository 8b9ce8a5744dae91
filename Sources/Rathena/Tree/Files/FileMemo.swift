package import Control
import Glibc
import KeyStore
import Synchronization
import SystemPackage

/// Remembers facts that were derived from files, so that an unchanged file is not read again, even through another link.
package final class FileMemo: Sendable {
  /// Remembers nothing, so every file is read.
  package static let unused: FileMemo = FileMemo(entries: [:], now: nil)

  private let earlier: [String: [String]]
  private let now: UInt64?
  private let used: Mutex<[String: [String]]> = Mutex([:])

  /// - Parameters:
  ///   - entries: those of an earlier memo of the same program.
  ///   - now: `TreeStamp.now`, before any file is read.
  package init(entries: [String: [String]], now: UInt64?) {
    earlier = entries
    self.now = now
  }

  /// An empty memo that also remembers the files which this thread has just written or linked. It blocks for a moment.
  package static func afterChanges() -> FileMemo {
    usleep(UInt32(2 * TreeStamp.clockLag / 1_000))
    return FileMemo(entries: [:], now: TreeStamp.now)
  }

  /// The facts that this memo was asked for.
  package var entries: [String: [String]] { used.withLock { $0 } }

  /// A text that changes with each change of the file. `nil` if the file cannot be read, or has just changed.
  ///
  /// Call this before reading the file, so that a change during the reading outdates the result.
  private static func identity(of path: String, now: UInt64) -> String? {
    // Unlike `stat`, opening makes NFS ask its server for the times.
    guard let status = try? FileDescriptor.reading(path, .nonBlocking, { try $0.stat().rawValue }),
      TreeStamp.hasSettled(status.st_ctim, at: now)
    else { return nil }
    let (changed, modified) = (status.st_ctim, status.st_mtim)
    let times: String = "\(changed.tv_sec) \(changed.tv_nsec) \(modified.tv_sec) \(modified.tv_nsec)"
    return "\(status.st_dev) \(status.st_ino) \(status.st_size) \(times)"
  }

  /// - Parameters:
  ///   - kind: a name for `derive`.
  ///   - derive: reads the file, and depends only on its content and its name.
  package func facts(_ kind: String, of path: String, derive: () throws(Fault) -> [String]?) throws(Fault)
    -> [String]?
  {
    let key: String? = makeKey(kind, path)
    if let known = recall(key) { return known }
    guard let derived = try derive() else { return nil }
    remember(derived, at: key)
    return derived
  }

  /// The facts of each file that `FolderWalk.read` would read, in the same order.
  func walk(
    _ kind: String, _ folders: [String], of root: String, wants: @escaping (String) -> Bool,
    skipped: @escaping (String, String) -> Void = { _, _ in }, derive: (String, [UInt8]) -> [String]
  ) throws(Fault) -> [(path: String, facts: [String])] {
    var found: [(path: String, facts: [String])] = []
    var key: String?
    let needsReading: (String) -> Bool = { [self] path in
      guard wants(path) else { return false }
      guard !path.hasSuffix("/") else { return true }
      key = makeKey(kind, "\(root)/\(path)")
      guard let known = recall(key) else { return true }
      found.append((path, known))
      return false
    }
    try FolderWalk.read(folders, of: root, wants: needsReading, skipped: skipped) { path, content throws(Fault) in
      let derived: [String] = derive(path, content)
      remember(derived, at: key)
      found.append((path, derived))
    }
    // The walk counts only the files that it reads.
    guard found.count <= FolderWalk.fileLimit else {
      throw Fault(.cannotRead, ["file": root, "reason": "it has more than \(FolderWalk.fileLimit) files"], at: root)
    }
    return found
  }

  private func makeKey(_ kind: String, _ path: String) -> String? {
    guard let now, let state = FileMemo.identity(of: path, now: now) else { return nil }
    return "\(kind) \(state) \(PrivateFile.name(of: path))"
  }

  private func recall(_ key: String?) -> [String]? {
    guard let key else { return nil }
    guard let known = earlier[key] else { return used.withLock { $0[key] } }
    remember(known, at: key)
    return known
  }

  private func remember(_ facts: [String], at key: String?) {
    guard let key else { return }
    used.withLock { $0[key] = facts }
  }
}
