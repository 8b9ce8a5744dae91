import SystemPackage

/// A file of /proc or of a control group that is read again and again: opened once, read from its start each time.
package final class ProcFile {
  /// More than any line that is looked for needs; the rest of a longer file is not read.
  static let limit = 4_096

  private let file: FileDescriptor

  init?(_ path: String) {
    guard let file = try? FileDescriptor.open(path, .readOnly, options: .closeOnExec) else { return nil }
    self.file = file
  }

  deinit { try? file.close() }

  /// The first `limit` bytes as text; `nil` when the file cannot be read any more (its group is gone).
  package func text(limit: Int = ProcFile.limit) -> String? {
    try? String(unsafeUninitializedCapacity: limit) { try file.read(fromAbsoluteOffset: 0, into: .init($0)) }
  }

  /// A file that is read once.
  package static func text(_ path: String, limit: Int = ProcFile.limit) -> String? { ProcFile(path)?.text(limit: limit) }
}
