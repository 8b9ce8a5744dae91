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
  struct Reading: Sendable {
    /// Without a profile.
    var files: WorldTree
    /// Of all map caches.
    var maps: Set<MapName>
  }

  private struct State {
    var reading: Reading
    var root: String
    var stamp: TreeStamp
    /// The entries of a `FileMemo`.
    var facts: [String: [String]]
    /// In monotonic time.
    var expiry: UInt64
  }

  /// The times of files can hide an edit, for example on a network file system.
  private static let longestTrust: UInt64 = Nanoseconds.seconds(600)
  /// A read error can end without a change to the file. This is less than the pause after a refused start.
  private static let trustAfterError: UInt64 = Nanoseconds.seconds(20)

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
    build = HostBuild(root: root, cacheFolder: BuildProbe.nodeCacheFolder(in: dataFolder), hasSources: hasOwnBuild)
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

  /// The tree as it is now. The last reading counts until a file or folder that it depends on changes.
  ///
  /// Until that reading expires, the next one skips the unchanged scripts and databases.
  func read() throws(Fault) -> Reading {
    let (folder, now) = (root, SystemClock.monotonic)
    var known: State? = state.withLock { $0 }
    if let last = known, last.root != folder || now >= last.expiry { known = nil }
    if let known, known.stamp.isCurrent { return known.reading }
    let start = TreeStamp.now
    let memo = FileMemo(entries: known?.facts ?? [:], now: start)
    let files = try TreeFiles.read(folder, interConfiguration: interConfiguration, memo: memo)
    let reading = Reading(files: WorldTree(files: files), maps: try MapServerTree.maps(folder))
    // The setting may name a link, of which the inputs have only the target.
    let stamp = TreeStamp(of: files.inputs + [interConfiguration], readSince: start)
    let trust = files.hasSkippedFiles ? MapServerTree.trustAfterError : MapServerTree.longestTrust
    let expiry: UInt64 = min(known?.expiry ?? UInt64.max, now &+ trust)
    state.withLock { $0 = State(reading: reading, root: folder, stamp: stamp, facts: memo.entries, expiry: expiry) }
    return reading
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
