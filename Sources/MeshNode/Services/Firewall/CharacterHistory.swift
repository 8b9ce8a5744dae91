import Control
import EventLoop
import RathenaFirewall
import RathenaProtocol
import Wire

/// Collects versions on the loop, and writes and reads them on the pool.
final class CharacterHistory {
  /// Of versions that wait for the disk. Saves get half, so that entries still have room.
  static let waitingLimit: Int = 128 << 20

  var layout: SaveLayout = .stock
  var sizeLimit: UInt64 = .max
  private(set) var usage: HistoryFolder.Usage = HistoryFolder.Usage()
  private(set) var lost: UInt64 = 0
  /// While writing fails.
  private(set) var fault: Fault?
  private let folder: HistoryFolder
  private let lane: Lane
  private var waiting: [CharacterVersion] = []
  /// Each character's newest in `waiting`.
  private var newest: [UInt32: Int] = [:]
  /// Including the batch that is being written.
  private var waitingBytes: Int = 0
  private var writing: Int = 0

  init(_ loop: Loop, path: String) {
    folder = HistoryFolder(path: path)
    lane = loop.lane(atOnce: 1, waiting: 64)
    write()
  }

  /// Of several saves between two writes, the last is kept.
  func add(_ version: CharacterVersion) {
    let (character, size) = (version.state.player.character, version.state.byteCount)
    if version.kind == .save, let index = newest[character], waiting[index].kind == .save,
      waiting[index].host == version.host
    {
      waitingBytes += size - waiting[index].state.byteCount
      return waiting[index] = version
    }
    guard waitingBytes + size <= CharacterHistory.waitingLimit / (version.kind == .save ? 2 : 1) else {
      return lost += 1
    }
    newest[character] = waiting.count
    waiting.append(version)
    waitingBytes += size
  }

  /// Once a second.
  func flush() { if writing == 0, !waiting.isEmpty { write() } }

  private func write() {
    let (batch, size) = (waiting, waiting.reduce(0) { $0 + $1.state.byteCount })
    let hasBegun = lane.run({ [folder, layout, sizeLimit] in
      var (error, failed): (UVError?, UInt64) = (nil, 0)
      for version in batch {
        do throws(UVError) { try folder.append(version, layout) } catch let failure {
          (error, failed) = (failure, failed + 1)
        }
      }
      do throws(UVError) {
        try folder.scan()
        try folder.shrink(to: sizeLimit)
      } catch let failure { error = failure }
      return (error: error, failed: failed, usage: folder.usage)
    }) { [weak self] result in
      guard let self, let result else { return }
      writing -= 1
      waitingBytes -= size
      lost += result.failed
      usage = result.usage
      fault = result.error.map { Fault(.stateNotWritten, ["file": self.folder.path, "reason": $0.message]) }
    }
    guard hasBegun else { return }
    writing += 1
    waiting = []
    newest.removeAll(keepingCapacity: true)
  }

  /// Runs `body` after everything that was added so far is written.
  func use<Value: Sendable>(
    _ body: @escaping @Sendable (HistoryFolder, SaveLayout) throws -> Value,
    then done: @escaping (Result<Value, Fault>) -> Void
  ) {
    if !waiting.isEmpty { write() }
    lane.run(in: folder.path, { [folder, layout] in try body(folder, layout) }, then: done)
  }
}

extension Lane {
  /// Runs file operations that throw `Fault` or `UVError`. `done` is always called.
  func run<Value: Sendable>(
    in path: String, _ body: @escaping @Sendable () throws -> Value, then done: @escaping (Result<Value, Fault>) -> Void
  ) {
    let busy = Fault(.firewallRefused, ["reason": "this node is busy or stopping; ask again"])
    let hasBegun = run({
      Result(catching: body).mapError { error in
        error as? Fault ?? Fault(.firewallRefused, ["reason": "\(path): \((error as? UVError)?.message ?? "\(error)")"])
      }
    }) { done($0 ?? .failure(busy)) }
    if !hasBegun { done(.failure(busy)) }
  }
}
