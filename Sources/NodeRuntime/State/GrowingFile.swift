package import EventLoop

/// A file that is added to. When it is full it becomes `….1`, in the place of the one before.
package struct GrowingFile: Sendable {
  package let path: String
  /// Of each of the two files, in bytes; something larger than that has a file to itself.
  package let limit: Int
  /// Whether what is added is on the disk when `append` returns.
  var isDurable: Bool

  package init(path: String, limit: Int, isDurable: Bool = false) {
    (self.path, self.limit, self.isDurable) = (path, limit, isDurable)
  }

  /// On the pool.
  package func append(_ bytes: [UInt8]) throws(UVError) {
    var file = try File.open(path, [.read, .write, .create, .noFollow])
    defer { file.close() }
    var size = try file.information().size
    if size > 0, size + UInt64(bytes.count) > UInt64(limit) {
      try Files.rename(path, to: path + ".1")
      let next = try File.open(path, [.read, .write, .create, .noFollow])
      file.close()
      file = next
      size = 0
    }
    try file.write(bytes, at: size)
    guard isDurable else { return }
    try file.synchronizeData()
    if size == 0 { try Files.synchronizeDirectory(of: path) }
  }

  /// By path, for those of the two files that exist. On the pool.
  package func lines() throws(UVError) -> [String: [ArraySlice<UInt8>]] {
    var lines: [String: [ArraySlice<UInt8>]] = [:]
    for path in [path + ".1", path] {
      guard let size = try? Files.information(path).size else { continue }
      lines[path] = try Files.read(path, atMost: Int(size)).split(separator: 0x0a)
    }
    return lines
  }

  fileprivate func removeLines(where isRemoved: (ArraySlice<UInt8>) -> Bool) throws(UVError) {
    for (path, lines) in try lines() {
      let kept: [ArraySlice<UInt8>] = lines.filter { !isRemoved($0) }
      if kept.count < lines.count { try Files.replace(path, with: kept.flatMap { $0 + [0x0a] }) }
    }
  }
}

/// Adds to a file on the pool, so that whoever writes never waits for the disk.
package final class GrowingFileWriter {
  /// What may wait for the disk; beyond it entries are left out, and the file says how much.
  static let waitingLimit = 1 << 20

  /// Called when writing begins to fail. What could not be written is gone.
  package var failed: ((UVError) -> Void)?
  private let file: GrowingFile
  private let lane: Lane
  /// What stands in the file for so many bytes that were left out.
  private let gap: (Int) -> [UInt8]
  private var waiting: [UInt8] = []
  private var removals: [@Sendable (ArraySlice<UInt8>) -> Bool] = []
  private var isWriting = false
  private var leftOut = 0
  private var isFailing = false

  package init(_ file: GrowingFile, _ lane: Lane, gap: @escaping (Int) -> [UInt8]) {
    self.file = file
    self.lane = lane
    self.gap = gap
  }

  package func append(_ entry: some Collection<UInt8>) {
    if waiting.count + entry.count <= GrowingFileWriter.waitingLimit {
      waiting += entry
    } else {
      leftOut += entry.count
    }
    writeNext()
  }

  /// Includes the lines that still wait for the disk.
  package func removeLines(where isRemoved: @escaping @Sendable (ArraySlice<UInt8>) -> Bool) {
    removals.append(isRemoved)
    writeNext()
  }

  private func writeNext() {
    guard !isWriting, !waiting.isEmpty || !removals.isEmpty else { return }
    var bytes = waiting
    waiting.removeAll(keepingCapacity: true)
    if leftOut > 0 {
      bytes += gap(leftOut)
      leftOut = 0
    }
    isWriting = true
    let hasBegun = lane.run({ [file, bytes, removals = exchange(&removals, with: [])] in
      Result { () throws(UVError) in
        if !bytes.isEmpty { try file.append(bytes) }
        if !removals.isEmpty { try file.removeLines { line in removals.contains { $0(line) } } }
      }
    }) { [weak self] result in self?.ended(result) }
    if !hasBegun { isWriting = false }
  }

  private func ended(_ result: Result<Void, UVError>?) {
    isWriting = false
    if case .failure(let error) = result {
      if !isFailing { failed?(error) }
      isFailing = true
    } else {
      isFailing = false
    }
    writeNext()
  }
}
