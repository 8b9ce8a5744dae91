import Control
import EventLoop
import GameFiles
import Glibc
import RathenaMapHost
import RathenaTree
import Synchronization
import WorldData

/// Which template this host has. The pool decides that, because it can read the tree between two starts.
final class TemplateRecord: Sendable {
  struct Entry {
    let server: MapServer
    var content: TemplateContent
    /// Why there can be no template with this content.
    var obstacle: String?
  }

  let entry: Mutex<Entry?> = Mutex(nil)

  /// Without an obstacle, the next start tries again.
  func noteEnd(of server: MapServer, obstacle: String?) {
    entry.withLock { entry in
      guard entry?.server == server else { return }
      if obstacle == nil { entry = nil } else { entry?.obstacle = obstacle }
    }
  }
}

/// What is done on the pool so that the template has the tree's content.
struct TemplateStart: Sendable {
  enum Outcome: Sendable {
    case kept
    /// It replaces any other.
    case new(ChildPlan, folder: String)
    /// There is none until the memory has room for one.
    case postponed
    /// The tree is not the world's just now.
    case unknown
    /// Each map-server loads by itself, for this reason.
    case none(String)

    var allowsForks: Bool {
      switch self {
      case .kept, .new: true
      case .postponed, .unknown, .none: false
      }
    }
  }

  /// As of a shard with all maps.
  let start: MapServerStart
  let hasShards: Bool
  let plan: ReloadPlan?
  let mayStart: Bool
  let record: TemplateRecord

  func prepare() -> Outcome {
    do throws(Fault) {
      let (rathena, reading) = try start.check()
      if let obstacle = try start.tree.builtExtension.program(in: rathena.root).templateObstacle {
        return drop(.none(obstacle))
      }
      guard start.sandbox.hasLauncher else { return drop(.none("mesh-sandbox is missing")) }
      let frame = TemplateContent.Frame(
        root: rathena.root, program: BuiltExtension.stamp(in: rathena.root), maps: start.wish.maps,
        hasShards: hasShards, timeZone: start.timeZone)
      let content = TemplateContent(
        frame, rules: reading.files.rules ?? reading.files.listing, ownFiles: try TreeFiles.ownCheck(of: rathena.root))
      if let outcome = try follow(content) { return outcome }
      guard mayStart else { return drop(.postponed) }
      return try replace(with: content, rathena)
    } catch {
      return error.code == ErrorCode.worldTree.rawValue ? .unknown : drop(.none(error.sentence))
    }
  }

  /// `nil` if the template cannot reach this content.
  private func follow(_ content: TemplateContent) throws(Fault) -> Outcome? {
    guard let entry = record.entry.withLock({ $0 }), let names = entry.content.reloads(for: content, by: plan) else {
      return nil
    }
    if !names.isEmpty {
      let earlier: [UInt8] = try TreePath.content(start.place.template.reloadList, in: ".", limit: 1 << 20) ?? []
      try MapServerPlace.write(
        String(decoding: earlier, as: UTF8.self) + names.joined(separator: " ") + "\n",
        to: start.place.template.reloadList)
    }
    record.entry.withLock { $0?.content = content }
    return entry.obstacle.map(Outcome.none) ?? .kept
  }

  private func replace(with content: TemplateContent, _ rathena: MapServerPlace.Installation) throws(Fault) -> Outcome {
    let place: TemplatePlace = start.place.template
    unlink(place.socket)
    unlink(place.reloadList)
    var plan = try start.launch(rathena, in: place.folder, as: .template(place), hasOtherShards: hasShards).plan
    plan.environment?.append("\(TemplatePlace.variable)=\(place.reloadList)")
    record.entry.withLock { $0 = TemplateRecord.Entry(server: start.server, content: content) }
    return .new(plan, folder: place.folder)
  }

  private func drop(_ outcome: Outcome) -> Outcome {
    record.entry.withLock { $0 = nil }
    return outcome
  }
}
