import Control
import Glibc
import Hashing
import KeyStore
import SystemPackage
import WorldData

/// The files of a game client that players can check. All names are checked before any content is read.
struct ClientFolder {
  private let root: String
  private let exclusions: [ClientExclusion]
  private var entries: [(path: String, size: Int)] = []
  private var listSize: Int = 0
  /// Of files and folders, by their lower case.
  private var paths: [String: String] = [:]
  private var usedExclusions: Set<String> = []

  init(_ root: String, excluding own: [ClientExclusion]) throws(Fault) {
    (self.root, exclusions) = (root, own + ClientExclusion.standard)
    // The list is public, so a wrong folder, such as the server's, must not get into it.
    let names = try FolderWalk.names(in: root).map { $0.lowercased() }
    guard names.contains(where: { $0.hasSuffix(".exe") || $0.hasSuffix(".grf") }) else {
      throw refusal("", "it is not a game's folder, which has an .exe or .grf file at its top")
    }
    try walk("")
    guard !entries.isEmpty else { throw refusal("", "all of its files are excluded") }
  }

  func hasUsed(_ exclusion: ClientExclusion) -> Bool { usedExclusions.contains(exclusion.text) }

  /// Reads every file, and returns the list in a catalogue's order.
  func hashFiles(_ console: Console) throws(Fault) -> [ClientFile] {
    let progress = ProgressLine("MiB of client files", of: entries.reduce(0) { $0 + $1.size } >> 20, console)
    defer { progress.end() }
    var (files, done): ([ClientFile], Int) = ([], 0)
    for (path, size) in entries {
      let hash = try hash(path, size: size) { progress.show((done + $0) >> 20, path) }
      files.append(ClientFile(path: path, size: UInt64(size), hash: hash))
      done += size
    }
    return files.sorted(by: ClientFile.precedes)
  }

  private mutating func walk(_ folder: String) throws(Fault) {
    for name in try FolderWalk.names(in: place(folder)) {
      let path = folder.isEmpty ? name : "\(folder)/\(name)"
      let lowercased = path.lowercased()
      let matching = exclusions.filter { $0.matches(lowercased) }
      usedExclusions.formUnion(matching.map(\.text))
      guard matching.isEmpty else { continue }
      if name.unicodeScalars.contains("\u{fffd}") { throw refusal(path, "its name is not UTF-8") }
      if let problem = ClientFile.problem(ofPath: path) { throw refusal(path, problem) }
      if let other = paths.updateValue(path, forKey: lowercased) {
        throw refusal(path, "Windows cannot tell it from \(other.printable(limit: 255))")
      }
      var status = stat()
      guard lstat(place(path), &status) == 0 else { throw unreadable(path) }
      switch status.st_mode & S_IFMT {
      case S_IFDIR: try walk(path)
      case S_IFREG: try add(path, size: status.st_size)
      case S_IFLNK: throw refusal(path, "it is a symbolic link, which may lead out of the game's folder")
      default: throw refusal(path, "it is not a regular file")
      }
    }
  }

  private mutating func add(_ path: String, size: Int) throws(Fault) {
    entries.append((path, size))
    listSize += ClientCatalogue.listSize(ofPath: path)
    guard entries.count <= ClientCatalogue.fileLimit, listSize <= ClientCatalogue.fileListSizeLimit else {
      var fault = refusal(
        "", "its list exceeds \(ClientCatalogue.fileLimit) files or \(ClientCatalogue.fileListSizeLimit >> 10) KiB")
      fault.notes.append("The limit was reached at \(path.printable(limit: 255)). See --client-exclude.")
      throw fault
    }
  }

  private func hash(_ path: String, size: Int, progress: (Int) -> Void) throws(Fault) -> Digest {
    var hash = Blake2b()
    var total = 0
    let isUnchanged: Bool
    do {
      isUnchanged = try FileDescriptor.reading(place(path), [.noFollow, .nonBlocking]) { file in
        let modified = modificationTime(file.rawValue)
        try file.pieces(upTo: size + 1) { piece in
          hash.update(piece)
          total += piece.count
          progress(min(total, size))
        }
        return modified == modificationTime(file.rawValue)
      }
    } catch {
      throw unreadable(path, error)
    }
    guard total == size, isUnchanged else {
      throw refusal(path, "it changed while it was read; repeat the command")
    }
    return Digest(of: hash)
  }

  private func modificationTime(_ descriptor: Int32) -> [Int] {
    var status = stat()
    return fstat(descriptor, &status) == 0 ? [status.st_mtim.tv_sec, status.st_mtim.tv_nsec] : []
  }

  private func place(_ path: String) -> String { path.isEmpty || root.hasSuffix("/") ? root + path : "\(root)/\(path)" }

  private func refusal(_ path: String, _ reason: String) -> Fault {
    Fault(.clientFilesRefused, ["file": place(path).printable(limit: 400), "reason": reason])
  }

  private func unreadable(_ path: String, _ error: any Error = Errno.last) -> Fault {
    Fault(.cannotRead, ["file": place(path).printable(limit: 400), "reason": "\(error)"])
  }
}
