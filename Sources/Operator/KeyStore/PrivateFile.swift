package import Control
import Glibc
import SystemPackage

/// Reading and writing of files that nobody else may read or replace (`security.md` 3.10).
package enum PrivateFile {
  /// Lends the content of a file; `nil` when there is none. The bytes are wiped after the call.
  ///
  /// Refused: symbolic links, whatever is no regular file, another owner than this user or root, any access for group
  /// and others, a folder that others can write to, more than `limit` bytes.
  ///
  /// - Parameter user: a further user who may own the file and its folder.
  package static func read<Value>(
    _ path: String, limit: Int, trusting user: UInt32 = 0, _ body: (UnsafeRawBufferPointer) throws(Fault) -> Value
  ) throws(Fault) -> Value? {
    // O_NONBLOCK: opening a pipe must not wait for somebody at its other end.
    let file: FileDescriptor
    do {
      file = try .open(path, .readOnly, options: [.noFollow, .closeOnExec, .nonBlocking])
    } catch Errno.noSuchFileOrDirectory, Errno.notDirectory {
      return nil
    } catch Errno.tooManySymbolicLinkLevels {
      throw Fault(.fileKind, ["file": path, "kind": "a symbolic link"], at: path)
    } catch Errno.noSuchAddressOrDevice {
      // What open(2) says about a socket.
      throw Fault(.fileKind, ["file": path, "kind": "a socket"], at: path)
    } catch {
      throw unreadable(path, error)
    }
    defer { try? file.close() }
    let size = try checkedSize(file.rawValue, path, limit: limit, trusting: user)
    try checkFolder(of: path, trusting: user)

    // One byte more than the size: a file that grows meanwhile is noticed.
    let room = size + 1
    let bytes = UnsafeMutableRawPointer.allocate(byteCount: room, alignment: 16)
    defer {
      explicit_bzero(bytes, room)
      bytes.deallocate()
    }
    var count = 0
    do {
      while count < room {
        let more = try file.read(into: UnsafeMutableRawBufferPointer(start: bytes + count, count: room - count))
        if more == 0 { break }
        count += more
      }
    } catch {
      throw unreadable(path, error)
    }
    guard count == size else {
      throw Fault(.fileDamaged, ["file": path, "reason": "it changed while it was read"], at: path)
    }
    return try body(UnsafeRawBufferPointer(start: bytes, count: count))
  }

  private static func checkedSize(_ descriptor: Int32, _ path: String, limit: Int, trusting user: UInt32) throws(Fault)
    -> Int
  {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { throw unreadable(path) }
    guard status.st_mode & S_IFMT == S_IFREG else {
      throw Fault(.fileKind, ["file": path, "kind": kind(status.st_mode)], at: path)
    }
    try checkOwner(status.st_uid, of: path, trusting: user)
    guard status.st_mode & 0o077 == 0 else {
      throw Fault(
        .fileMode,
        [
          "file": path, "reason": "may be used by others (mode \(octal(status.st_mode & 0o7777)))",
          "fix": "chmod 600 \(path)",
        ], at: path)
    }
    guard status.st_size <= limit else {
      throw Fault(
        .fileDamaged, ["file": path, "reason": "\(status.st_size) bytes; such a file has at most \(limit)"], at: path)
    }
    return Int(status.st_size)
  }

  private static func checkOwner(_ owner: UInt32, of path: String, trusting user: UInt32) throws(Fault) {
    guard ![geteuid(), 0, user].contains(owner) else { return }
    throw Fault(
      .fileMode,
      [
        "file": path, "reason": "belongs to user \(owner), not to this user (\(geteuid())) or root",
        "fix": "run the command as that user, or use a copy in a folder of your own",
      ], at: path)
  }

  /// Who can write to the folder can put another file in this one's place.
  private static func checkFolder(of path: String, trusting user: UInt32) throws(Fault) {
    let folder = folder(of: path)
    var status = stat()
    guard stat(folder, &status) == 0 else { throw unreadable(folder) }
    try checkOwner(status.st_uid, of: folder, trusting: user)
    guard status.st_mode & 0o022 == 0 || status.st_mode & S_ISVTX != 0 else {
      throw Fault(
        .fileMode,
        [
          "file": folder, "reason": "may be changed by others (mode \(octal(status.st_mode & 0o7777)))",
          "fix": "chmod 700 \(folder)",
        ], at: folder)
    }
  }

  package enum Replacing {
    /// A file that is there stays, and the write fails with `networkExists`.
    case never
    case always
    /// Like `always`, but a bind-mounted file, which cannot be replaced, is overwritten in place.
    case evenIfMounted
  }

  /// Writes a file with mode 0600, whole or not at all, and durable when this returns.
  ///
  /// - Parameters:
  ///   - mode: another one for files that are not secret.
  ///   - isDurable: false for one of many that the caller makes durable together.
  package static func write(
    _ path: String, _ bytes: UnsafeRawBufferPointer, replacing: Replacing, mode: UInt32 = 0o600, isDurable: Bool = true
  ) throws(Fault) {
    let folder = folder(of: path)
    let temporary = "\(folder)/.\(name(of: path)).\(getpid())"
    unlink(temporary)
    defer { unlink(temporary) }
    do {
      let file = try FileDescriptor.creating(temporary, .writeOnly, [.exclusiveCreate, .noFollow])
      try file.closeAfter {
        // The mode of `open` is cut by the umask, which may also leave too little.
        guard fchmod(file.rawValue, mode) == 0 else { throw Errno.last }
        try file.writeAll(bytes)
        guard !isDurable || fsync(file.rawValue) == 0 else { throw Errno.last }
      }
    } catch {
      throw .unwritable(path, error)
    }
    switch replacing {
    case .always:
      guard rename(temporary, path) == 0 else { throw .unwritable(path) }
    case .evenIfMounted:
      if rename(temporary, path) == 0 { break }
      guard errno == EBUSY else { throw .unwritable(path) }
      try overwriteMount(path, bytes)
    case .never:
      // link(2) refuses a name that is taken, also when two of us come at the same time.
      guard link(temporary, path) == 0 else {
        if errno == EEXIST {
          throw Fault(.networkExists, ["directory": folder, "what": "`\(name(of: path))`"], at: path)
        }
        throw .unwritable(path)
      }
    }
    if isDurable { try makeDurable(folder) }
  }

  /// Replaces a file whole, with mode 0600.
  package static func replace(_ path: String, with content: [UInt8]) throws(Fault) {
    try content.withUnsafeBytes { bytes in
      Result { () throws(Fault) in try write(path, bytes, replacing: .always) }
    }.get()
  }

  private static func overwriteMount(_ path: String, _ bytes: UnsafeRawBufferPointer) throws(Fault) {
    do {
      let file = try FileDescriptor.open(path, .readWrite, options: [.noFollow, .closeOnExec])
      try file.closeAfter {
        // Reserve the space first, so that a full disk leaves the old content intact.
        let reserved = bytes.isEmpty ? 0 : posix_fallocate(file.rawValue, 0, bytes.count)
        guard reserved == 0 else { throw Errno(rawValue: reserved) }
        try file.writeAll(bytes)
        try file.resize(to: Int64(bytes.count))
        guard fsync(file.rawValue) == 0 else { throw Errno.last }
      }
    } catch {
      throw Fault(
        .cannotWrite, ["file": path, "reason": "it is a mounted file: \(error)"], at: path,
        notes: ["Mount it writable, or edit the original outside the container."])
    }
  }

  /// Makes a folder with mode 0700, and the folders above it with 0755. One that is there stays as it is.
  package static func makeFolder(_ path: String) throws(Fault) {
    guard mkdir(path, 0o700) != 0 else { return }
    switch errno {
    case EEXIST:
      var status = stat()
      guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
        throw Fault(.fileKind, ["file": path, "kind": "no folder"], at: path)
      }
    case ENOENT:
      let above = folder(of: path)
      guard above != path else { throw .unwritable(path) }
      try makePath(above)
      guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw .unwritable(path) }
    default: throw .unwritable(path)
    }
  }

  private static func makePath(_ path: String) throws(Fault) {
    if mkdir(path, 0o755) == 0 || errno == EEXIST { return }
    let above = folder(of: path)
    guard errno == ENOENT, above != path else { throw .unwritable(path) }
    try makePath(above)
    guard mkdir(path, 0o755) == 0 || errno == EEXIST else { throw .unwritable(path) }
  }

  package static func exists(_ path: String) -> Bool {
    var status = stat()
    return lstat(path, &status) == 0
  }

  package static func makeDurable(_ folder: String) throws(Fault) {
    do {
      // EINVAL: a file system that has nothing to make durable here.
      try FileDescriptor.reading(folder, .directory) {
        guard fsync($0.rawValue) == 0 || errno == EINVAL else { throw Errno.last }
      }
    } catch {
      throw .unwritable(folder, error)
    }
  }

  /// From the root on and without links, as a program with another working folder needs it.
  package static func whole(_ path: String) throws(Fault) -> String {
    do { return try Paths.resolved(path) } catch { throw .unreadable(path, error) }
  }

  package static func folder(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }

  package static func name(of path: String) -> Substring {
    path.lastIndex(of: "/").map { path[path.index(after: $0)...] } ?? path[...]
  }

  private static func kind(_ mode: mode_t) -> String {
    switch mode & S_IFMT {
    case S_IFDIR: "a folder"
    case S_IFIFO: "a pipe"
    case S_IFSOCK: "a socket"
    default: "a device"
    }
  }

  private static func octal(_ mode: mode_t) -> String {
    let digits = String(mode, radix: 8)
    return String(repeating: "0", count: max(0, 4 - digits.count)) + digits
  }

  private static func unreadable(_ path: String, _ error: any Error = Errno.last) -> Fault {
    Errno.permissionDenied ~= error || Errno.notPermitted ~= error
      ? Fault(.fileMode, ["file": path, "reason": "may not be read by this user", "fix": "ls -l \(path)"], at: path)
      : .unreadable(path, error)
  }
}
