import Configuration
import Control
import Database
import EventLoop
import KeyStore
import NodeCore
import NodeRuntime
import RathenaDoor
import RathenaProtocol
import SecureChannel
import SharedBook
import Summary
import Wire

/// Counts the hosts' player-hours, and at the serving bridge writes them to the game's database.
final class HoursService: Service {
  /// In ticks: between two writes, and between two readings of the totals while nobody plays.
  private static let (period, idlePeriod): (UInt64, UInt64) = (5, 60)
  /// Failed writes in a row before a warning, so that a restart of the database causes none.
  private static let patience: Int = 6

  unowned let shell: Shell
  private(set) var counted: PlayerHours = PlayerHours(run: .random(in: 0 ... .max))
  /// The latest that this host has read.
  private(set) var totals: HourTotals?
  private let shared: BookService
  private let disk: Lane
  private var helper: LogHelper?
  private var failure: (count: Int, reason: String, concernsVolunteer: Bool)?
  private var importFault: Fault?

  init(_ shell: Shell, shared: BookService) {
    (self.shell, self.shared, disk) = (shell, shared, shell.loop.lane(atOnce: 1, waiting: 0))
  }

  func start() {
    helper = gameDatabase.map { LogHelper(loop, tree: $0.tree, inter: $0.inter, ["--write-hours"]) }
    importStored()
  }

  func tick(_ count: UInt64) {
    counted.count(witnessedPlayers, now: loop.now) { identity.roster.certificate(of: $0)?.contributor }
    helper?.tick()
    guard count % HoursService.period == 0 else { return }
    guard let helper, shell.isActiveBridge, shell.rathena?.isDatabaseWritable == true,
      shell.rathena?.databaseAge == .current
    else {
      failure = nil
      helper?.stop()
      return shelve()
    }
    guard !helper.isBusy else { return shelve() }
    let write: PlayerHours.Write = counted.nextWrite(besides: shared.book)
    let rows: [SummaryLine.Hours] = write.rows
    guard !rows.isEmpty || totals == nil && failure == nil || count % HoursService.idlePeriod == 0 else { return }
    helper.ask(JSONLine.encode(rows)) { [unowned self] result in
      let answer: HourTotals =
        switch result {
        case .success(let bytes):
          JSONLine.decode(HourTotals.self, from: bytes) ?? HourTotals(problem: "malformed answer")
        case .failure(let failure): HourTotals(problem: failure.reason)
        }
      if let problem = answer.problem {
        failure = ((failure?.count ?? 0) + 1, problem, rows.contains { $0.account != 0 })
        return shelve()
      }
      (totals, failure) = (answer, nil)
      shared.change { counted.confirm(write, in: &$0) }
    }
  }

  var warnings: [Warning] {
    let waiting: Fault? = failure.flatMap {
      $0.count >= HoursService.patience && $0.concernsVolunteer ? Fault(.hoursUnwritten, ["reason": $0.reason]) : nil
    }
    return [waiting, importFault].compactMap(\.self).map { Warning($0, subject: hostName(identity.host)) }
  }

  func stop() {
    helper.take()?.stop()
    shelve()
  }

  /// By the host of their map-server. The bridge forgets the players of a door when their link ends, and the door then
  /// counts them itself, if it is the operator's.
  private var witnessedPlayers: [HostID: Int] {
    if shell.isActiveBridge { return shell.roles.connectedPlayers }
    guard isOperators, shell.roles.bridge.map(shell.linkedHosts.contains) != true else { return [:] }
    return shell.roles.guests.filter(\.isServed).compactMap(\.reign).reduce(into: [:]) { $0[$1.host, default: 0] += 1 }
  }

  private func shelve() { shared.change { counted.shelve(in: &$0, now: loop.now) } }

  /// Up to release 0.4.0, each bridge counted only into its own status tables.
  private func importStored() {
    let (mark, path) = (BookKey.importedHours + identity.host.description, SummaryService.file(in: settings))
    guard isOperators, shared.book[mark] == nil, PrivateFile.exists(path) else { return }
    let read: @Sendable () throws(DatabaseFailure) -> [SummaryLine.Hours] = { () throws(DatabaseFailure) in
      try PlayerHoursTable.rows(inSQLiteFile: path)
    }
    disk.run({ Result(catching: read) }) { [weak self] result in
      guard let self, let result else { return }
      do throws(DatabaseFailure) {
        let rows: [SummaryLine.Hours] = try result.get()
        shared.change { book in
          PlayerHours.shelve(rows, as: identity.host.description, in: &book, now: loop.now)
          book.set(mark, to: [1], at: loop.now.wall / 1_000_000)
        }
      } catch {
        let reason: String = "\(error). Repair or remove that file, and restart the node"
        importFault = Fault(.hoursUnwritten, ["reason": reason.printable(limit: 400)])
      }
    }
  }
}
