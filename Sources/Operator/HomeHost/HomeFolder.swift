import Configuration
package import Control
import Glibc
package import HomeFailover
import KeyStore
import SystemPackage
import Wire

/// The files of a home host. All methods block.
///
/// ```
/// data/home/          0700
///   charter           offered: the next one, while `mesh-ctl home enable` hands it out
///   change/           while `home enable` or `home undo` is under way (`HomeChange`)
///   promise           the newest term that this host has voted in
///   database/         MariaDB's files; incoming/ is a clone under way, and previous/ the files that the last one replaced
///   kept-DATE-ID/     a database from before a `home enable`
///   admin.cnf         the operator's account, at the port that leads to the primary
///   server.cnf        optional: the operator's own settings for MariaDB
///   logs/HOST/        copies of the earlier homes' logs
///   served/  base/    copies of rAthena's folder (`HomeTrees`)
///   update-ID/        the files that a command has replaced in the operator's tree (`TreeUpdate`)
///   database.log  clone.log  copy.log  tree.log
/// ```
package struct HomeFolder: Sendable {
  package let dataFolder: String
  package let path: String

  package init(dataFolder: String) { (self.dataFolder, path) = (dataFolder, dataFolder + "/home") }

  /// The tree that people edit on a host that was not home at first.
  package static func copiedTree(inNodeFolder directory: String) -> String { directory + "/home-rathena" }

  package var charterFile: String { path + "/charter" }
  package var offeredCharterFile: String { path + "/offered" }
  package var linkPasswordFile: String { path + "/char-link" }
  package var adminOptionsFile: String { path + "/admin.cnf" }
  package var databaseLog: String { path + "/database.log" }
  package var servedTree: String { HomeOptions.servedTree(inDataFolder: dataFolder) }
  /// Exists once the served tree is complete.
  package var treeMark: String { path + "/served-ready" }
  /// Of the served tree. It rises with each deploy.
  package var treeStamp: UInt64 { PrivateFile.exists(treeMark) ? HomeTrees.stamp(of: servedTree) : 0 }
  package var hasDatabase: Bool { PrivateFile.exists(path + "/database") }
  private var promiseFile: String { path + "/promise" }

  package func charter(isOffered: Bool = false) throws(Fault) -> HomeCharter? {
    let file = isOffered ? offeredCharterFile : charterFile
    return try PrivateFile.read(file, limit: HomeCharter.sizeLimit) { bytes throws(Fault) in
      guard let charter = HomeCharter(Array(bytes)) else {
        throw Fault(.fileDamaged, ["file": file, "reason": "this release cannot read it"], at: file)
      }
      return charter
    }
  }

  package func store(_ charter: HomeCharter, isOffered: Bool = false) throws(Fault) {
    try PrivateFile.makeFolder(path)
    try PrivateFile.replace(isOffered ? offeredCharterFile : charterFile, with: charter.bytes)
  }

  package func promise() throws(Fault) -> Promise? {
    try PrivateFile.read(promiseFile, limit: 64) { bytes throws(Fault) in
      guard let promise = try? Promise(Array(bytes)) else {
        throw Fault(.fileDamaged, ["file": promiseFile, "reason": "it is no promise"], at: promiseFile)
      }
      return promise
    }
  }

  package func store(_ promise: Promise) throws(Fault) { try PrivateFile.replace(promiseFile, with: promise.bytes) }

  /// Of the tables' files, in bytes.
  package func databaseSize() throws(Fault) -> UInt64 {
    try FolderWalk.names(in: path + "/database").reduce(0) { total, name in
      let schema = "\(path)/database/\(name)"
      return ((try? FolderWalk.names(in: schema)) ?? []).reduce(total) { total, file in
        var status = stat()
        return total + (stat("\(schema)/\(file)", &status) == 0 ? UInt64(status.st_size) : 0)
      }
    }
  }

  /// Makes this host one without a database and a promise. No other host need have that database, so its
  /// files get a name that nothing deletes.
  package func setDatabaseAside() throws(Fault) {
    try PrivateFile.makeFolder(path)
    if hasDatabase { try run(#"mv -T database "$(mktemp -d "kept-$(date -u +%F)-XXXX")""#) }
    try run("rm -rf promise tree-copied served-ready served base base-guessed")
  }

  /// Waits until no `mesh-home` uses the folder, which may still be stopping its database. Returns the lock's descriptor.
  package func lock() -> Int32 {
    let descriptor = (try? FileDescriptor.open(path, .readOnly, options: .closeOnExec))?.rawValue ?? -1
    flock(descriptor, LOCK_EX)
    return descriptor
  }

  /// Runs a shell script in the folder. Without `log`, its output goes to the database's log.
  package func run(_ script: String, _ arguments: [String] = [], log: String? = nil) throws(Fault) {
    let words: [String] = ["bash", "-o", "pipefail", "-c", script, "bash"] + arguments
    try Subprocess(words, in: path, output: .log(log ?? databaseLog)).finish(within: .seconds(12 * 3_600))
  }
}
