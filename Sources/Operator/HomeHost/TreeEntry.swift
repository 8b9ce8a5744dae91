import Control
import Glibc
import KeyStore
import RathenaTree

/// What a tree has at one path. All methods block.
struct TreeEntry {
  /// The link to the workspace's logs, and the stamp.
  static let ignored: Set<String> = ["log", HomeTrees.stampName]
  /// The folders in which an interrupted rsync leaves its files.
  private static let unfinishedCopies: String = ".~tmp~"
  /// Larger files are compared only by their size and date.
  private static let contentLimit: Int = 512 << 20

  let place: String
  /// Nil if nothing is there.
  private let status: stat?

  init(_ path: String, in tree: String, followsLink: Bool = false) {
    let place: String = "\(tree)/\(path)"
    var found = stat()
    let exists: Bool = followsLink && stat(place, &found) == 0 || lstat(place, &found) == 0
    (self.place, status) = (place, exists ? found : nil)
  }

  private var kind: mode_t? { status.map { $0.st_mode & S_IFMT } }
  var exists: Bool { status != nil }
  var isFile: Bool { kind == S_IFREG }
  var isLink: Bool { kind == S_IFLNK }
  var isLeaf: Bool { isFile || isLink }
  var modified: (Int, Int) { (status?.st_mtim.tv_sec ?? 0, status?.st_mtim.tv_nsec ?? 0) }

  /// The files and links that differ, in the order of their paths.
  static func differences(between one: String, and other: String) throws(Fault) -> [String] {
    let paths: Set<String> = try Set(leaves(of: one) + leaves(of: other)).subtracting(ignored)
    var found: [String] = []
    for path in paths.sorted() {
      if try !TreeEntry(path, in: one).equals(TreeEntry(path, in: other), trustsDates: true) { found.append(path) }
    }
    return found
  }

  static func leaves(of tree: String, below folder: String = "") throws(Fault) -> [String] {
    var found: [String] = []
    for name in try FolderWalk.names(in: "\(tree)/\(folder)") where name != unfinishedCopies {
      let entry = TreeEntry(folder + name, in: tree)
      if entry.isLeaf { found.append(folder + name) }
      if entry.kind == S_IFDIR { found += try leaves(of: tree, below: "\(folder)\(name)/") }
    }
    return found
  }

  /// - Parameter trustsDates: files with the same size and date are not read.
  func equals(_ other: TreeEntry, trustsDates: Bool = false) throws(Fault) -> Bool {
    guard kind == other.kind else { return false }
    if isLink { return Paths.target(ofLink: place) == Paths.target(ofLink: other.place) }
    guard isFile, let own = status, let theirs = other.status else { return true }
    guard own.st_size == theirs.st_size, own.st_mode & S_IXUSR == theirs.st_mode & S_IXUSR else { return false }
    guard own.st_size <= TreeEntry.contentLimit else { return modified == other.modified }
    if trustsDates, modified == other.modified { return true }
    return try content() == other.content()
  }

  func content() throws(Fault) -> [UInt8] { try TreePath.content(place, in: "/", limit: TreeEntry.contentLimit) ?? [] }
}
