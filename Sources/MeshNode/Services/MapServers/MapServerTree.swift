import Configuration
import Control
import EventLoop
import GameFiles
import KeyStore
import RathenaTree
import Synchronization
import Wire
import WorldData

/// This host's rAthena tree as it was read last. Used on the pool.
final class MapServerTree: Sendable {
  /// Many map-servers start together; the tree is read once for them. An operator who mends a file waits no longer than
  /// the pause after a refused start.
  static let freshness: UInt64 = 20_000_000_000

  struct Reading: Sendable {
    /// Without a profile.
    var files: WorldTree
    /// Of all map caches.
    var maps: Set<MapName>
  }

  private struct State {
    var reading: Reading
    var readAt: UInt64
    var stamp: TreeStamp
    /// Of the folders that hold those files, and of the folders above them. A new file changes it.
    var folderStamp: TreeStamp
    var root: String
  }

  /// A file in a folder that had no files of the game shows only in a whole reading.
  private static let longestTrust: UInt64 = Nanoseconds.seconds(600)

  /// `supervisor.rathena_dir`
  private let workspace: String
  private let deployed: Mutex<String?>
  private let interConfiguration: String
  let build: HostBuild
  let builtExtension: BuiltExtension = BuiltExtension()
  private let state = Mutex<State?>(nil)

  init(root: String, interConfiguration: String, dataFolder: String, hasOwnBuild: Bool) {
    self.interConfiguration = interConfiguration
    workspace = root
    deployed = Mutex(DeployedTree.root(in: dataFolder, workspace: root))
    build = HostBuild(root: root, cacheFolder: dataFolder + "/build-cache", hasSources: hasOwnBuild)
  }

  /// Of home's `DeployedTree`, while map-servers start from it.
  var deployedRoot: String? {
    get { deployed.withLock { $0 } }
    set { deployed.withLock { $0 = newValue } }
  }

  var root: String { deployedRoot ?? workspace }

  /// As it was read last.
  var latest: WorldTree? {
    var tree = state.withLock { $0?.reading.files }
    // The deploy has measured its program, and the workspace may have another one.
    if deployedRoot == nil { tree?.profile = build.latest }
    return tree
  }

  /// The current files, bypassing the cached reading.
  func readFiles() throws(Fault) -> WorldTree { try WorldTree(reading: root, interConfiguration: interConfiguration) }

  func read(afresh: Bool = false) throws(Fault) -> Reading {
    let now = SystemClock.monotonic
    let known = state.withLock { $0 }
    if let known, !afresh, now &- known.readAt < MapServerTree.freshness, known.stamp.isCurrent {
      return known.reading
    }
    let start = SystemClock.wall
    let files = try readFiles()
    let reading = Reading(files: files, maps: try MapServerTree.maps(root))
    let paths = files.compared.files.map { "/\($0.path)" }
    let folders = Set(paths.flatMap { path in path.utf8.indices.filter { path.utf8[$0] == 0x2f }.map { path[..<$0] } })
    let stamp = TreeStamp(of: paths.map { root + $0 }, readSince: start)
    let folderStamp = TreeStamp(of: folders.map { root + $0 }, readSince: start)
    state.withLock { $0 = State(reading: reading, readAt: now, stamp: stamp, folderStamp: folderStamp, root: root) }
    return reading
  }

  /// For the regular look at the tree. A reading takes 0.2 s of CPU time, and the stamps a small part of that.
  func readUnlessUntouched() throws(Fault) {
    if let known = state.withLock({ $0 }), known.root == root,
      SystemClock.monotonic &- known.readAt < MapServerTree.longestTrust, known.stamp.isCurrent,
      known.folderStamp.isCurrent
    {
      return
    }
    _ = try read()
  }

  /// The files of the last reading, which is repeated if one of them has been written since.
  func readIfEdited() throws(Fault) -> WorldTree? {
    guard let known = state.withLock({ $0 }) else { return nil }
    return known.stamp.isCurrent ? known.reading.files : try read(afresh: true).files
  }

  /// Renewal or not was decided when the map-server was built: maps of both count.
  private static func maps(_ root: String) throws(Fault) -> Set<MapName> {
    var maps: Set<MapName> = []
    let paths = Set(TreeFiles.mapCaches(root, isRenewal: true) + TreeFiles.mapCaches(root, isRenewal: false))
    for path in paths.sorted() {
      switch SystemFiles().read(path, limit: MapCache.sizeLimit) {
      case .found(_, let bytes):
        do throws(MapCacheError) {
          maps.formUnion(try MapCache(bytes).entries.map(\.name))
        } catch {
          throw Fault(.mapServerRefused, ["reason": "\(path) is no map cache: \(error.cause)"], at: path)
        }
      case .missing: continue
      case .failed(let reason): throw Fault(.cannotRead, ["file": path, "reason": reason], at: path)
      }
    }
    return maps
  }
}
