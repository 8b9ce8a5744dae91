import Control
import Glibc
import Hashing
import KeyStore
import WorldData

/// The files of a game client that players can check. All names are checked before any content is read.
struct ClientFolder {
  private static let chunkSize: Int = 1 << 20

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
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkSize, alignment: 1)
    defer { buffer.deallocate() }
    var (files, done): ([ClientFile], Int) = ([], 0)
    for (path, size) in entries {
      let hash = try hash(path, size: size, buffer) { progress.show((done + $0) >> 20, path) }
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

  private func hash(_ path: String, size: Int, _ buffer: UnsafeMutableRawBufferPointer, progress: (Int) -> Void)
    throws(Fault) -> Digest
  {
    let descriptor = open(place(path), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
    guard descriptor >= 0 else { throw unreadable(path) }
    defer { close(descriptor) }
    let modified = modificationTime(descriptor)
    var hash = Blake2b()
    var total = 0
    while total <= size {
      let count = read(descriptor, buffer.baseAddress, buffer.count)
      if count == 0 { break }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw unreadable(path) }
      hash.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      total += count
      progress(min(total, size))
    }
    guard total == size, modified == modificationTime(descriptor) else {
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

  private func unreadable(_ path: String) -> Fault {
    let reason = String(cString: strerror(errno))
    return Fault(.cannotRead, ["file": place(path).printable(limit: 400), "reason": reason])
  }
}
