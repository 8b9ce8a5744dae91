package import Control
import Dispatch
import Glibc
package import Monitoring
package import Wire

/// Watches one node through its control socket, and serves the page, the HTTP API and the hooks.
package final class Dashboard {
  package struct Options {
    package var controlSocket: String
    /// For the token and the load history.
    package var folder: String
    package var listen: Endpoint
    package var publicListen: Endpoint?
    package var hooks: [Hook] = []

    package init(controlSocket: String, folder: String, listen: Endpoint) {
      self.controlSocket = controlSocket
      self.folder = folder
      self.listen = listen
    }
  }

  package let url: String
  package let publicURL: String?
  package let token: (value: String, file: String)
  private let keeper: HistoryKeeper

  /// Returns once it listens. The node need not run yet.
  package init(_ options: Options, log: @escaping @Sendable (String) -> Void) throws(Fault) {
    signal(SIGPIPE, SIG_IGN)
    let folder = try DataFolder(options.folder)
    try folder.claim()
    token = (try folder.token(), folder.tokenFile)
    let (history, damage) = try folder.readHistory()
    let board = Board(Monitor(history: history, at: .now), log: log)
    board.setProblem(damage, of: HistoryKeeper.source)

    let policy = AccessPolicy(token: token.value)
    let site = OperatorSite(board: board, node: NodeProxy(socket: options.controlSocket), policy: policy)
    url = try WebServer(site, board: board).listen(on: options.listen)
    publicURL = try options.publicListen.map { address throws(Fault) in
      try WebServer(PublicSite(board: board), board: board).listen(on: address)
    }
    folder.announce(url)

    let queues = options.hooks.map { HookQueue($0, board: board) }
    keeper = HistoryKeeper(board: board, folder: folder)
    onNewThread { NodePoller.run(socket: options.controlSocket, board: board, hooks: queues) }
    onNewThread { EventFollower.run(socket: options.controlSocket, board: board) }
    onNewThread { DetailPoller.run(socket: options.controlSocket, board: board) }
    onNewThread { [keeper] in keeper.run() }
  }

  /// Of the dashboard that has this folder.
  package static func address(in path: String) throws(Fault) -> (url: String, token: (value: String, file: String))? {
    let folder = try DataFolder(path)
    guard let url = folder.announced, !url.isEmpty else { return nil }
    return (url, (try folder.token(), folder.tokenFile))
  }

  /// Saves the load history. The caller then ends the process.
  package func stop() { keeper.finish() }
}

/// For work that blocks. A serial queue gets a thread of its own, outside the pool that serves HTTP.
func onNewThread(_ work: @escaping @Sendable () -> Void) { DispatchQueue(label: "dashboard").async(execute: work) }

func pause(seconds: Double) { poll(nil, 0, Int32(max(0, seconds) * 1_000)) }

extension Timestamp {
  static var now: Timestamp {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Timestamp(nanoseconds: UInt64(max(0, time.tv_sec)) * 1_000_000_000 + UInt64(time.tv_nsec))
  }
}
