package import EventLoop
package import RathenaFirewall
import RathenaProtocol
import Wire

/// One `HistoryFile` per character. Every call blocks, and all run on one lane.
package final class HistoryFolder: @unchecked Sendable {
  package struct Usage: Sendable {
    package var bytes: UInt64 = 0
    package var characters: Int = 0
  }

  private struct Summary {
    var size: UInt64
    var writtenAt: UInt64
    /// Read when first needed.
    var name: [UInt8]?
    var end: (number: UInt32, count: Int)?
  }

  /// A file is thinned when it has this many versions.
  package static let versionLimit: Int = Retention.limit + 32

  let path: String
  private var summaries: [UInt32: Summary] = [:]
  private var bytes: UInt64 = 0
  private var isScanned: Bool = false

  package init(path: String) { self.path = path }

  package var usage: Usage { Usage(bytes: bytes, characters: summaries.count) }

  private func path(of character: UInt32) -> String { "\(path)/\(character)" }

  package func scan() throws(UVError) {
    guard !isScanned else { return }
    do throws(UVError) { try Files.makeDirectory(path) } catch .exists {}
    for character in try Files.list(path).compactMap(UInt32.init) {
      let information = try Files.information(path(of: character))
      summaries[character] = Summary(size: information.size, writtenAt: information.modified)
    }
    bytes = summaries.values.reduce(0) { $0 + $1.size }
    isScanned = true
  }

  package func read(_ character: UInt32) throws(UVError) -> HistoryFile? {
    try scan()
    guard summaries[character] != nil else { return nil }
    do throws(UVError) {
      let limit = HistoryFolder.versionLimit * HistoryFile.stateLimit
      return try Files.read(path(of: character), atMost: limit).withUnsafeBytes(HistoryFile.init)
    } catch .notFound {
      return nil
    }
  }

  /// Returns the version's number.
  @discardableResult
  package func append(_ version: CharacterVersion, _ layout: SaveLayout, isDurable: Bool = false) throws(UVError)
    -> UInt32
  {
    try scan()
    let character = version.state.player.character
    var summary = summaries[character] ?? Summary(size: 0, writtenAt: 0)
    // After a failure the file is read again.
    summaries[character]?.end = nil
    if summary.end == nil || summary.end?.count ?? 0 >= HistoryFolder.versionLimit { summary = try tidy(character) }
    let (number, count) = summary.end ?? (0, 0)
    // A host can save any name.
    let isNamed = summary.name?.isEmpty ?? true || version.kind == .entry || version.kind == .beforeEdit
    let name = (isNamed ? CharacterStatus(version.state.status, layout)?.name : nil) ?? summary.name ?? []
    let file = try File.open(path(of: character), [.write, .create, .noFollow])
    defer { file.close() }
    if summary.size == 0 || name != summary.name { try file.write(HistoryFile.header(name: name), at: 0) }
    let (start, record) = (
      max(summary.size, UInt64(HistoryFile.headerSize)), HistoryFile.Record(version, number: number &+ 1).encoded
    )
    try file.write(record, at: start)
    if isDurable {
      try file.synchronizeData()
      try Files.synchronizeDirectory(of: path(of: character))
    }
    set(
      Summary(
        size: start + UInt64(record.count), writtenAt: max(version.at, summary.writtenAt), name: name,
        end: (number &+ 1, count + 1)), of: character)
    return number &+ 1
  }

  /// Removes a cut record at the end, and thins a full file.
  private func tidy(_ character: UInt32) throws(UVError) -> Summary {
    guard let file = try read(character) else { return Summary(size: 0, writtenAt: 0) }
    var (records, length) = (file.records, file.length)
    let isFull = records.count >= HistoryFolder.versionLimit
    if isFull { records = Retention.kept(of: records.map(\.entry)).map { file.records[$0] } }
    if isFull || UInt64(length) != summaries[character]?.size {
      let content = HistoryFile.header(name: file.name) + records.flatMap(\.encoded)
      try Files.replace(path(of: character), with: content)
      length = content.count
    }
    return Summary(
      size: UInt64(length), writtenAt: summaries[character]?.writtenAt ?? 0, name: file.name,
      end: (records.last?.number ?? 0, records.count))
  }

  private func set(_ summary: Summary?, of character: UInt32) {
    bytes = bytes - (summaries[character]?.size ?? 0) + (summary?.size ?? 0)
    summaries[character] = summary
  }

  /// Removes the characters that have been away longest, down to nine tenths of the limit.
  package func shrink(to limit: UInt64) throws(UVError) {
    guard bytes > limit else { return }
    for (character, _) in summaries.sorted(by: { $0.value.writtenAt < $1.value.writtenAt }) where bytes > limit / 10 * 9
    {
      do throws(UVError) { try Files.remove(path(of: character)) } catch .notFound {}
      set(nil, of: character)
    }
  }

  /// The character with this id, or else those with this name.
  package func characters(called text: String) throws(UVError) -> [UInt32] {
    try scan()
    if let id = UInt32(text), summaries[id] != nil { return [id] }
    for character in summaries.filter({ $0.value.name == nil }).keys {
      let file = try File.open(path(of: character), [.read, .noFollow])
      defer { file.close() }
      var header = [UInt8](repeating: 0, count: HistoryFile.headerSize)
      _ = try header.withUnsafeMutableBytes { buffer in
        Result { () throws(UVError) in try file.read(into: buffer, at: 0) }
      }.get()
      summaries[character]?.name = header.withUnsafeBytes(HistoryFile.init)?.name ?? []
    }
    return summaries.filter { $0.value.name?.elementsEqual(text.utf8) ?? false }.keys.sorted()
  }

  /// Those with a version from this time on, ascending.
  package func characters(writtenSince time: UInt64) throws(UVError) -> [UInt32] {
    try scan()
    // The file system's clock is coarse.
    return summaries.filter { $0.value.writtenAt + Nanoseconds.seconds(2) >= time }.keys.sorted()
  }
}
