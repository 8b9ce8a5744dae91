import Control
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import Wire

/// Replaces this host's database with a copy that `mariadb-backup` takes of the running primary.
final class Cloning {
  private static let sending: String = """
    exec >&0; nice mariadb-backup --defaults-file=own.cnf --backup --stream=xbstream --datadir="$PWD/database" \
    --target-dir="$PWD/tmp" --tmpdir="$PWD/tmp" 2>clone-source.log | nice gzip -1
    """
  /// The position is the last file of the stream, so an incomplete copy fails.
  private static let receiving: String = """
    : >clone.log; rm -rf incoming && mkdir incoming && gzip -d | mbstream -x -C incoming && \
    mariadb-backup --no-defaults --prepare --target-dir="$PWD/incoming" && \
    cut -f3 incoming/*_binlog_info >incoming/\(DatabaseRunner.cloneMark) && \
    printf %s "$1" >incoming/\(SeriesUpgrade.markName) && sync -f incoming
    """
  private static let swapping: String = """
    if [ -e database ]; then rm -rf previous && mv database previous || exit; fi; mv incoming database && sync .
    """

  var report: (ReplicaInput) -> Void = { _ in }
  private let around: Surroundings
  private let database: DatabaseRunner
  private let disk: Lane
  private let splices: SpliceGroup = SpliceGroup()
  private var transfer: (source: Tunnel, receiver: SocketConduit)?

  init(_ around: Surroundings, _ database: DatabaseRunner) {
    (self.around, self.database, disk) = (around, database, around.loop.lane(waiting: 1))
  }

  var receivedBytes: UInt64? { transfer?.source.received }

  static func sender(_ around: Surroundings) -> (any Conduit)? {
    SocketConduit(around, script: sending, log: "clone.log")
  }

  func begin(from host: HostID, through open: () -> Tunnel?) {
    let (name, series): (String, DatabaseSeries?) = (around.site.name(of: host), around.facts[host]?.series)
    if let series, let own = around.ownFacts.series, own < series {
      around.setProblem(
        of: "clone",
        "its MariaDB \(own) cannot copy the database from \(name), which has \(series); upgrade MariaDB here")
      return report(.cloneEnded(hasSucceeded: false))
    }
    around.log("copying the database from \(name)")
    let source: Tunnel? = open()
    guard let source,
      let receiver = SocketConduit(
        around, script: Cloning.receiving, [series?.description ?? ""], log: "clone.log",
        exited: { [unowned self] in received($0) })
    else {
      source?.reset()
      return received(false)
    }
    transfer = (source, receiver)
    splices.join(receiver, source)
  }

  /// Without effect once the copy is complete.
  func cancel() { transfer?.receiver.reset() }

  private func received(_ isComplete: Bool) {
    transfer = nil
    splices.reset()
    let folder = around.site.folder
    guard isComplete else {
      around.setProblem(of: "clone", "copying the database has failed; see \(folder.path)/clone.log")
      return report(.cloneEnded(hasSucceeded: false))
    }
    database.stop(signal: SIGKILL) { [unowned self] in
      disk.run({ (try? folder.run(Cloning.swapping)) != nil }) { [unowned self] isSwapped in
        around.setProblem(
          of: "clone", isSwapped == true ? nil : "the copy cannot replace the database; see \(folder.databaseLog)")
        if isSwapped == true { around.log("the copy of the database is complete") }
        report(.databaseDown)
        report(.cloneEnded(hasSucceeded: isSwapped == true))
        database.start()
      }
    }
  }
}
