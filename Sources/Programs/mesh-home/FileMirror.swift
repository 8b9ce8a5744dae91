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
  /// Exit code 24 means that a file has vanished during the copy. The node's systemd unit forbids set-id bits.
  /// rsync notices the end of a failed sender only when both `cat`s have ended.
  private static let receiving: String = """
    exec 3<&0 </dev/null; RSYNC_CONNECT_PROG='exec 4<&0; cat <&4 >&3 & cat <&3; kill $! 2>/dev/null' \
    nice rsync --recursive --times --perms --chmod=ug-s --compress --delay-updates --mkpath --timeout=300 "$@" \
    || [ $? = 24 ]
    """
  /// A link that leads nowhere would fail the tree's copy, and keep rsync from deleting files. Two senders may run at once.
  private static let sending: String = #"""
    nice find -L "$1" -name .git -prune -o -type l -printf '- /%P\0' 2>/dev/null | tr '*[\\\n\0' '????\n' >dangling.$$
    mv dangling.$$ dangling; exec nice rsync --daemon --config=rsyncd.conf >&0
    """#

  private let around: Surroundings
  private let tunnels: Tunnels
  private let splices: SpliceGroup = SpliceGroup()
  private var isRunning: Bool = false
  private var nextAt: UInt64 = 0
  private var round: Int = 0
  /// Of this round: the jobs that have not begun, and the sources that have failed.
  private var (pending, failed): (ArraySlice<Job>, [String]) = ([], [])
  private var hasFailed: Bool = false

  init(_ around: Surroundings, _ tunnels: Tunnels) { (self.around, self.tunnels) = (around, tunnels) }

  /// Writes rsync's settings for the other hosts' copies. They reach no key.
  static func prepare(_ site: HomeSite) throws(Fault) {
    let inside = [site.nodeFolder, site.keysFolder, site.folder.dataFolder].filter { $0.hasPrefix(site.tree + "/") }
    // A space would end the pattern.
    let ownFolders = inside.map { "- " + $0.dropFirst(site.tree.count).replacing(" ", with: "?") }
    let records = [
      "firewall/***", "build-cache/***", "game-files/", "game-files/*.release", "game-files/objects/***",
    ]
    // Only a candidate of 0.4.0 asks for the renewals.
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
    text += "exclude from = \(site.folder.path.replacing("%", with: "%%"))/dangling\n"
    try PrivateFile.replace(site.folder.path + "/rsyncd.conf", with: Array(text.utf8))
  }

  static func sender(_ around: Surroundings) -> (any Conduit)? {
    SocketConduit(around, script: sending, [around.site.tree], log: "copy.log")
  }

  /// While another host is the primary.
  func tick(primary: HostID, term: UInt32) {
    guard !isRunning, around.now >= nextAt else { return }
    (isRunning, pending, failed) = (true, jobs(from: primary)[...], [])
    truncate(around.site.folder.path + "/copy.log", 0)
    copyNext(from: primary, term: term)
  }

  /// The new primary has more urgent work. Earlier failures no longer count, and a primary would never clear them.
  func pause() {
    hasFailed = false
    around.setProblem(of: "files", nil)
    (pending, failed) = ([], failed + pending.map(\.source))
    nextAt = around.now + (PrivateFile.exists(around.site.folder.treeMark) ? FileMirror.period : 0)
  }

  private func jobs(from host: HostID) -> [Job] {
    let (site, data) = (around.site, around.site.folder.dataFolder)
    // A held save that has been released must not return.
    let firewall = Job(source: "data/", target: data, options: ["--delete", "--include=/firewall/***", "--exclude=*"])
    guard round % 6 == 0 else { return [firewall] }
    let treeOptions =
      ["--update", "--copy-unsafe-links", "--links", "--backup", "--backup-dir=\(site.folder.path)/replaced"]
      + ["/.git", "*.o", "*.a", "/log"].map { "--exclude=" + $0 } + (site.hasCopiedTree ? ["--delete"] : [])
    return [
      firewall, Job(source: "tree/", target: site.tree, options: treeOptions),
      Job(source: "data/", target: data, options: ["--update", "--exclude=/firewall"]),
      Job(source: "worlds/", target: site.nodeFolder, options: ["--update", "--no-perms", "--omit-dir-times"]),
      Job(source: "tree/log/", target: "\(site.folder.path)/logs/\(host)", options: ["--delete"]),
    ]
  }

  private func copyNext(from host: HostID, term: UInt32) {
    guard let job = pending.popFirst() else { return finish(from: host) }
    let ended = { [unowned self] (isCopied: Bool) in
      splices.reset()
      if !isCopied { failed.append(job.source) }
      copyNext(from: host, term: term)
    }
    let words = job.options + ["rsync://home/" + job.source, job.target + "/"]
    let receiver = SocketConduit(around, script: FileMirror.receiving, words, log: "copy.log", exited: ended)
    guard let receiver else { return ended(false) }
    splices.join(receiver, tunnels.open(.files, at: host, term: term))
  }

  private func finish(from host: HostID) {
    let problem = failed.first.map {
      "copying \($0) from \(around.site.name(of: host)) has failed; see \(around.site.folder.path)/copy.log"
    }
    let mark = around.site.folder.treeMark
    if !failed.contains("tree/"), !PrivateFile.exists(mark) { try? PrivateFile.replace(mark, with: []) }
    // A takeover interrupts a copy, so only the second failure in a row is a problem.
    around.setProblem(of: "files", hasFailed ? problem : nil)
    (isRunning, hasFailed, nextAt) = (false, problem != nil, around.now + FileMirror.period)
    round = problem == nil ? round + 1 : 0
  }
}
