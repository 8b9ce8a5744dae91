import Control
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import KeyStore
import Wire

/// Copies the files that must outlive home from the primary, with rsync over a tunnel.
final class FileMirror {
  private struct Job {
    /// rsync's module and a path in it.
    let source: String
    let target: String
    var options: [String] = []
  }

  /// Milliseconds between two copies of the firewall's files. The other files are copied in every sixth round.
  private static let period: UInt64 = 10_000
  /// Exit code 24 means that a file has vanished during the copy.
  private static let receiving: String = """
    exec 3<&0 </dev/null; RSYNC_CONNECT_PROG='cat <&3 & exec cat >&3' \
    nice rsync --recursive --times --perms --compress --delay-updates --mkpath --timeout=300 "$@" || [ $? = 24 ]
    """

  private let around: Surroundings
  private let tunnels: Tunnels
  private let splices: SpliceGroup = SpliceGroup()
  private var isRunning: Bool = false
  private var nextAt: UInt64 = 0
  private var round: Int = 0
  private var hasFailed: Bool = false

  init(_ around: Surroundings, _ tunnels: Tunnels) { (self.around, self.tunnels) = (around, tunnels) }

  /// Writes rsync's settings for the other hosts' copies. They reach no key.
  static func prepare(_ site: HomeSite) throws(Fault) {
    let inside = [site.nodeFolder, site.keysFolder, site.folder.dataFolder].filter { $0.hasPrefix(site.tree + "/") }
    // A space would end the pattern.
    let ownFolders = inside.map { "- " + $0.dropFirst(site.tree.count).replacing(" ", with: "?") }
    let records = [
      "firewall/***", "backups.json", "build-cache/***", "game-files/", "game-files/*.release",
      "game-files/objects/***",
    ]
    let modules: [(name: String, path: String, filter: [String])] = [
      ("renewals", site.keysFolder, ["+ /renewals/***", "- *"]), ("worlds", site.nodeFolder, ["+ /*.world", "- *"]),
      ("data", site.folder.dataFolder, records.map { "+ /" + $0 } + ["- *"]), ("tree", site.tree, ownFolders),
    ]
    var text = "use chroot = no\nread only = yes\nmunge symlinks = no\nreverse lookup = no\nlog file = /dev/null\n"
    if geteuid() == 0 { text += "uid = 0\ngid = 0\n" }
    for (name, path, filter) in modules {
      text += "[\(name)]\npath = \(path.replacing("%", with: "%%"))\nfilter = \(filter.joined(separator: " "))\n"
    }
    // Only for the tree, whose links may lead out of it. Older versions of rsync follow them without this setting.
    text += "insecure links = yes\n"
    try PrivateFile.replace(site.folder.path + "/rsyncd.conf", with: Array(text.utf8))
  }

  static func sender(_ around: Surroundings) -> (any Conduit)? {
    SocketConduit(around, script: "exec nice rsync --daemon --config=rsyncd.conf >&0", log: "copy.log")
  }

  /// While another host is the primary.
  func tick(primary: HostID, term: UInt32) {
    guard !isRunning, around.now >= nextAt else { return }
    isRunning = true
    truncate(around.site.folder.path + "/copy.log", 0)
    copy(jobs(from: primary)[...], from: primary, term: term)
  }

  /// The new primary has more urgent work.
  func pause() { nextAt = around.now + (PrivateFile.exists(around.site.folder.treeMark) ? FileMirror.period : 0) }

  private func jobs(from host: HostID) -> [Job] {
    let (site, data) = (around.site, around.site.folder.dataFolder)
    // A held save that has been released must not return.
    let firewall = Job(source: "data/", target: data, options: ["--delete", "--include=/firewall/***", "--exclude=*"])
    guard round % 6 == 0 else { return [firewall] }
    let treeOptions =
      ["--update", "--copy-unsafe-links", "--links", "--backup", "--backup-dir=\(site.folder.path)/replaced"]
      + ["/.git", "*.o", "*.a", "/log"].map { "--exclude=" + $0 } + (site.hasCopiedTree ? ["--delete"] : [])
    // Where the operator's key is, the renewals are made.
    let isSigner = PrivateFile.exists(site.keysFolder + "/operator")
    return [
      firewall, Job(source: "tree/", target: site.tree, options: treeOptions),
      Job(source: "data/", target: data, options: ["--update", "--exclude=/firewall"]),
      Job(
        source: "renewals/", target: site.keysFolder,
        options: ["--update"] + (isSigner ? ["--existing"] : ["--delete", "--include=/renewals/***", "--exclude=*"])),
      Job(source: "worlds/", target: site.nodeFolder, options: ["--update", "--no-perms", "--omit-dir-times"]),
      Job(source: "tree/log/", target: "\(site.folder.path)/logs/\(host)", options: ["--delete"]),
    ]
  }

  private func copy(_ jobs: ArraySlice<Job>, from host: HostID, term: UInt32) {
    guard let job = jobs.first else { return finish(problem: nil) }
    let failure =
      "copying \(job.source) from \(around.site.name(of: host)) has failed; see \(around.site.folder.path)/copy.log"
    let words = job.options + ["rsync://home/" + job.source, job.target + "/"]
    let receiver = SocketConduit(around, script: FileMirror.receiving, words, log: "copy.log") {
      [unowned self] isCopied in
      splices.reset()
      if isCopied { copy(jobs.dropFirst(), from: host, term: term) } else { finish(problem: failure) }
    }
    guard let receiver else { return finish(problem: failure) }
    splices.join(receiver, tunnels.open(.files, at: host, term: term))
  }

  private func finish(problem: String?) {
    let mark = around.site.folder.treeMark
    if problem == nil, !PrivateFile.exists(mark) { try? PrivateFile.replace(mark, with: []) }
    // A takeover interrupts a copy, so only the second failure in a row is a problem.
    around.setProblem(of: "files", hasFailed ? problem : nil)
    (isRunning, hasFailed, nextAt) = (false, problem != nil, around.now + FileMirror.period)
    round = problem == nil ? round + 1 : 0
  }
}
