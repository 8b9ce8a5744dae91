import Control
import EventLoop
import GameFiles
import NodeRuntime

/// What a map-server prints: in a file of limited size, and its last lines for whoever asks why it has ended.
final class MapServerOutput: StreamClient {
  /// Of each of two files, the newer and the older one.
  static let fileLimit = 4 << 20
  static let tailLimit = 4 << 10
  static let shownLines = 3

  /// A map-server writes each word by itself: read as they come, they cost the node a fifth of what its start costs.
  static let readPause: UInt64 = 1_000_000

  /// Nothing more is read until `resume`.
  var printed: (() -> Void)?
  /// Called when both pipes are closed.
  var closed: (() -> Void)?
  /// Hears of each file that the map-server cannot open. Returns whether to go on looking.
  var missed: ((String) -> Bool)?
  /// Gets whole lines, and the number of their stream.
  var heard: (([UInt8], Int) -> Void)?
  private var unloaded: [ObjectIdentifier: UnloadedFiles] = [:]
  private(set) var openPipes = 2
  private let writer: GrowingFileWriter
  private var tail: [UInt8] = []
  private var streams: [Stream] = []
  private var lines: [ObjectIdentifier: WholeLines] = [:]

  init(_ path: String, _ lane: Lane) {
    // A full or broken disk must not end a game: what cannot be written is gone, and the node tells of its disk itself.
    writer = GrowingFileWriter(GrowingFile(path: path, limit: MapServerOutput.fileLimit), lane) {
      Array("\n[mesh-node left out \($0) bytes: the disk did not keep up]\n".utf8)
    }
  }

  /// The last lines with something in them.
  var lastLines: [String] {
    tail.split(whereSeparator: { $0 == 0x0a || $0 == 0x0d })
      .map { String(decoding: $0, as: UTF8.self) }.filter { $0.contains { !$0.isWhitespace } }
      .filter { !$0.hasPrefix("[Crash ") }
      .suffix(MapServerOutput.shownLines).map { $0.printable(limit: 200) }
  }

  /// Somebody else still has the pipes of a process that has ended.
  func cut() { for stream in streams { stream.reset() } }

  func resume() { for stream in streams { stream.resumeReading() } }

  func follow(_ child: Child) { streams = [child.output, child.errors].compactMap(\.self) }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: Stream) {
    tail += bytes.suffix(MapServerOutput.tailLimit)
    if tail.count > MapServerOutput.tailLimit { tail.removeFirst(tail.count - MapServerOutput.tailLimit) }
    write(lines[ObjectIdentifier(stream), default: WholeLines()].add(bytes), of: stream)
    if let missed, !unloaded[ObjectIdentifier(stream), default: UnloadedFiles()].paths(in: bytes).allSatisfy(missed) {
      self.missed = nil
    }
    stream.pauseReading()
    printed?()
  }

  private func write(_ bytes: [UInt8], of stream: Stream) {
    guard !bytes.isEmpty else { return }
    bytes.withUnsafeBytes { writer.append($0) }
    heard?(bytes, stream === streams.first ? 0 : 1)
  }

  func ended(_ stream: Stream) { stream.close() }

  func closed(_ stream: Stream, _ error: UVError?) {
    write(lines[ObjectIdentifier(stream)]?.finish() ?? [], of: stream)
    openPipes -= 1
    guard openPipes == 0 else { return }
    streams = []
    printed = nil
    missed = nil
    let closed = closed
    self.closed = nil
    closed?()
  }
}
