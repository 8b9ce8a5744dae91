package import Control
package import EventLoop
import Hashing
import Wire
package import WorldData

/// Hears what the disk did for worlds.
protocol WorldDiskClient: AnyObject {
  func worldStored(_ token: UInt64, _ fault: Fault?)
  func worldObjects(_ bytes: [UInt8]?, lost: [Digest], for host: HostID)
}

/// Carries out on the pool what the worlds of a node want of its files: one thing at a time, in the order of asking.
package final class WorldDisk {
  weak var client: (any WorldDiskClient)?
  package let files: WorldFiles
  private let lane: Lane
  /// Separate, so that clients cannot crowd out the worlds' own work.
  private let clientLane: Lane

  /// Batches of objects for up to eight peers, and a few writes.
  private static let waiting = 64

  package init(_ loop: Loop, _ files: WorldFiles) {
    self.files = files
    lane = loop.lane(atOnce: 1, waiting: WorldDisk.waiting)
    clientLane = loop.lane(atOnce: 1, waiting: 1_024)
  }

  /// For a client. `done` runs on the loop, with nil for an object that is missing or damaged.
  func readObject(_ address: Digest, then done: @escaping ([UInt8]?) -> Void) {
    let files = files
    if !clientLane.run({ files.object(address) }, then: { done($0 ?? nil) }) { done(nil) }
  }

  package func keep(_ persist: WorldEffects.Persist) {
    let files = files
    let token = persist.token
    let content = persist.content
    let ending = Fault(.stateNotWritten, ["file": files.folder, "reason": "too much waits for the disk"])
    let begun = lane.run({ WorldDisk.fault { () throws(Fault) in try files.keep(content) } }) { [weak self] outcome in
      guard let outcome else { return }
      self?.client?.worldStored(token, outcome)
    }
    if !begun { client?.worldStored(token, ending) }
  }

  func serve(_ serve: WorldEffects.Serve, of world: World) {
    let files = files
    let begun = lane.run({ files.batch(serve, of: world) }) { [weak self] outcome in
      guard let outcome else { return }
      self?.client?.worldObjects(outcome.bytes, lost: outcome.lost, for: serve.to)
    }
    if !begun { client?.worldObjects(nil, lost: [], for: serve.to) }
  }

  /// Reads an operator's file; `done` runs on the loop. False when too much waits.
  package func read(_ file: String, askedBy user: UInt32, then done: @escaping (Result<WorldBundle, Fault>) -> Void) -> Bool {
    let files = files
    return lane.run({
      Result { () throws(Fault) in try files.bundle(file, askedBy: user) }
    }) { outcome in
      if let outcome { done(outcome) }
    }
  }

  package func keep(_ objects: [MapObject], then done: @escaping (Fault?) -> Void) -> Bool {
    let files = files
    return lane.run({ WorldDisk.fault { () throws(Fault) in try files.keep(.objects(objects)) } }) { outcome in
      if let outcome { done(outcome) }
    }
  }

  private static func fault(_ body: () throws(Fault) -> Void) -> Fault? {
    do throws(Fault) {
      try body()
      return nil
    } catch {
      return error
    }
  }
}
