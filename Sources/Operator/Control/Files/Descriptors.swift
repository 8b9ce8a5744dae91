package import SystemPackage

extension FileDescriptor {
  /// Opens a file for reading, for the time of the call.
  package static func reading<Value>(_ path: String, _ options: OpenOptions = [], _ body: (Self) throws -> Value) throws
    -> Value
  {
    let file = try open(path, .readOnly, options: options.union(.closeOnExec))
    return try file.closeAfter { try body(file) }
  }

  /// Opens a file that only this user may use, and creates it if it is missing. The caller closes it.
  package static func creating(_ path: String, _ mode: AccessMode, _ options: OpenOptions) throws -> Self {
    try open(path, mode, options: options.union([.create, .closeOnExec]), permissions: .ownerReadWrite)
  }

  /// One read, which a pipe or a file in `/proc` may answer with less than it has. Empty at the end.
  package func bytes(upTo count: Int, at offset: Int? = nil) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      let room = UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[..<count])
      filled = try offset.map { try read(fromAbsoluteOffset: Int64($0), into: room) } ?? read(into: room)
    }
  }

  /// Lends the rest of the file piece by piece, and stops after `limit` bytes.
  package func pieces(upTo limit: Int = .max, _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 16)
    defer { buffer.deallocate() }
    var left = limit
    while left > 0, case let count = try read(into: .init(rebasing: buffer.prefix(left))), count > 0 {
      try body(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      left -= count
    }
  }

  /// The rest of the file, cut after `limit` bytes.
  package func content(upTo limit: Int = .max, expecting size: Int = 0) throws -> [UInt8] {
    var content: [UInt8] = []
    content.reserveCapacity(min(size, limit))
    try pieces(upTo: limit) { content += $0 }
    return content
  }
}
