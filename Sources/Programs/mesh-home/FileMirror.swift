import Control
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import KeyStore
import Wire

/// Copies the files that must outlive home from the primary, with rsync over a tunnel. It writes into no tree that
/// people edit.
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

  private let around: Surroundings
  private let tunnels: Tunnels
  private let disk: Lane
  private let splices: SpliceGroup = SpliceGroup()
  private var isRunning: Bool = false
  private var nextAt: UInt64 = 0
  private var round: Int = 0
  /// Of this round: the jobs that have not begun, and the sources that have failed.
  private var (pending, failed): (ArraySlice<Job>, [String]) = ([], [])
  private var hasFailed: Bool = false
  /// The primary's stamp that has last started a round ahead of time.
  private var fetchedStamp: UInt64 = 0

  init(_ around: Surroundings, _ tunnels: Tunnels) {
    (self.around, self.tunnels, disk) = (around, tunnels, around.loop.lane(waiting: 1))
  }

  /// Writes rsync's settings for the other hosts' copies. They reach no key.
  static func prepare(_ site: HomeSite) throws(Fault) {
    let records = [
      "firewall/***", "build-cache/***", "game-files/", "game-files/*.release", "game-files/objects/***",
    ]
    let modules: [(name: String, path: String, filter: [String])] = [
      ("worlds", site.nodeFolder, ["+ /*.world", "- *"]),
      ("data", site.folder.dataFolder, records.map { "+ /" + $0 } + ["- *"]), ("tree", site.tree, []),
    ]
    var text = "use chroot = no\nread only = yes\nmunge symlinks = no\nreverse lookup = no\nlog file = /dev/null\n"
    if geteuid() == 0 { text += "uid = 0\ngid = 0\n" }
    for (name, path, filter) in modules {
      text += "[\(name)]\npath = \(path.replacing("%", with: "%%"))\nfilter = \(filter.joined(separator: " "))\n"
    }
    // Only for the tree, whose `log` is a link that leads out of it. Older versions of rsync need no setting.
    text += "insecure links = yes\n"
    try PrivateFile.replace(site.folder.path + "/rsyncd.conf", with: Array(text.utf8))
  }

  static func sender(_ around: Surroundings) -> (any Conduit)? {
    SocketConduit(around, script: "exec nice rsync --daemon --config=rsyncd.conf >&0", log: "copy.log")
  }

  /// A new stamp counts only after its round, which also fetches the deploy's other files.
  func readStamp() { if !isRunning { around.ownFacts.treeStamp = around.site.folder.treeStamp } }

  /// While another host is the primary.
  func tick(primary: HostID, term: UInt32) {
    guard !isRunning, !around.site.trees.needsPreparation else { return }
    if let stamp = around.facts[primary]?.treeStamp, stamp > around.ownFacts.treeStamp, stamp != fetchedStamp {
      (fetchedStamp, round, nextAt) = (stamp, 0, 0)
    }
    guard around.now >= nextAt else { return }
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
    // A takeover kills rsync, whose half-written file would look like a deployed one.
    let scratch: String = "--temp-dir=\(site.folder.path)/tmp"
    let tree = Job(source: "tree/", target: site.tree, options: HomeTrees.copyOptions + [scratch])
    // A host that has taken over before it had the last deploy must not undo it here.
    let isOutdated: Bool = around.facts[host].map { $0.treeStamp < around.ownFacts.treeStamp } ?? false
    return [firewall] + (isOutdated ? [] : [tree]) + [
      Job(source: "data/", target: data, options: ["--update", "--exclude=/firewall"]),
      Job(source: "worlds/", target: site.nodeFolder, options: ["--update", "--no-perms", "--omit-dir-times"]),
      Job(source: "tree/log/", target: "\(site.folder.path)/logs/\(host)", options: ["--delete"]),
    ]
  }

  private func copyNext(from host: HostID, term: UInt32) {
    guard let job = pending.popFirst() else { return noteTree(from: host) }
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

  private func noteTree(from host: HostID) {
    let problem: String? = failed.first.map {
      "copying \($0) from \(around.site.name(of: host)) has failed; see \(around.site.folder.path)/copy.log"
    }
    guard round % 6 == 0, !failed.contains("tree/") else { return finish(problem: problem) }
    disk.run({ [trees = around.site.trees] in Result(catching: trees.noteCopy) }) { [unowned self] result in
      guard case .failure(let fault)? = result else { return finish(problem: problem) }
      finish(problem: ([fault.sentence] + fault.evidence.suffix(1)).joined(separator: ": "))
    }
  }

  private func finish(problem: String?) {
    // A takeover interrupts a copy, so only the second failure in a row is a problem.
    around.setProblem(of: "files", hasFailed ? problem : nil)
    (isRunning, hasFailed, nextAt) = (false, problem != nil, around.now + FileMirror.period)
    round = problem == nil ? round + 1 : 0
  }
}
