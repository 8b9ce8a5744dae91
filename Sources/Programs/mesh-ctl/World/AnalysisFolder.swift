import Control
import Glibc
import KeyStore
import RathenaTree
import ScriptAnalysis

/// Keeps the analyses of a tree's files from one deploy to the next.
struct AnalysisFolder {
  private static let sizeLimit: Int = 256 << 20

  /// `nil`: nothing is kept.
  let path: String?
  var knownFile: (String) -> AnalysisCache.KnownFile? = { _ in nil }

  /// Names the file of this program, because two builds of one version may analyse scripts differently.
  private static var program: String? {
    var status = stat()
    guard stat("/proc/self/exe", &status) == 0 else { return nil }
    let changed = status.st_ctim
    return "\(ProductVersion.text) \(status.st_ino) \(status.st_size) \(changed.tv_sec) \(changed.tv_nsec)"
  }

  func loadMemo() -> FileMemo {
    withCache("files") { (cache: AnalysisCache) -> FileMemo in
      FileMemo(entries: cache.storedTable(), now: TreeStamp.now)
    }
  }

  func save(_ memo: FileMemo) {
    withCache("files") { (cache: AnalysisCache) -> Void in cache.storeTable(memo.entries) }
  }

  /// Each thread needs its own `name`. A cache that cannot be read or written costs only time.
  func withCache<Value, Failure: Error>(_ name: String, _ body: (AnalysisCache) throws(Failure) -> Value)
    throws(Failure) -> Value
  {
    guard let path, let program = AnalysisFolder.program else { return try body(AnalysisCache()) }
    let file = "\(path)/\(name).analysis"
    let saved: [UInt8]? = try? TreePath.content(file, in: ".", limit: AnalysisFolder.sizeLimit)
    let cache = AnalysisCache(decoding: saved ?? [], program: program)
    cache.knownFile = knownFile
    let value = try body(cache)
    if cache.misses > 0 {
      try? PrivateFile.makeFolder(path)
      cache.encoded(program: program).withUnsafeBytes {
        _ = try? PrivateFile.write(file, $0, replacing: .always, isDurable: false)
      }
    }
    return value
  }
}
