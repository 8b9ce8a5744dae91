import Control
import Monitoring
import Synchronization

/// Saves the load history when it has grown, and keeps the forecast current.
final class HistoryKeeper: Sendable {
  static let source: String = "history"

  /// The forecast changes only with these.
  private struct Inputs: Equatable {
    let revision: Int
    let hour: UInt64
    let hosts: [String]

    init(_ history: LoadHistory, _ members: [MemberReport], at now: Timestamp) {
      revision = history.revision
      hour = now.seconds / 3_600
      hosts = members.filter { $0.state == .alive || $0.state == .suspect }
        .map { "\($0.id) \($0.cores ?? 0) \($0.memoryBytes ?? 0)" }
    }
  }

  private let board: Board
  private let folder: DataFolder
  private let savedRevision: Mutex<Int> = Mutex(0)

  init(board: Board, folder: DataFolder) {
    self.board = board
    self.folder = folder
  }

  func run() -> Never {
    var used: Inputs?
    while true {
      let (history, members) = board.update { ($0.history, $0.observation?.members.members) }
      guard let members else {
        pause(seconds: 0.5)
        continue
      }
      let now = Timestamp.now
      let inputs = Inputs(history, members, at: now)
      if inputs != used {
        used = inputs
        let forecast = ForecastReply(history, members: members, at: now)
        board.update { $0.forecast = forecast }
      }
      save()
      pause(seconds: 30)
    }
  }

  func finish() {
    board.update { $0.closeHour() }
    save()
  }

  private func save() {
    savedRevision.withLock { saved in
      let history = board.monitor.history
      guard history.revision != saved else { return }
      do throws(Fault) {
        try folder.save(history)
        saved = history.revision
        board.setProblem(nil, of: Self.source)
      } catch {
        board.setProblem(error, of: Self.source)
      }
    }
  }
}
