import DequeModule
package import RathenaProtocol
import Wire

/// A save that is written, apart from a value that did not fit its column.
package struct AdjustedSave: Hashable, Sendable {
  package let target: SaveTarget
  package let cause: SQLFailure
  /// Monotonic.
  package let time: UInt64
}

/// Surrounds saves with `SQLMarker`s on one connection, and pairs the answers with the saves.
struct SQLWatch {
  /// What one server has made of a save.
  struct Report {
    let target: SaveTarget
    let ticket: UInt32
    let outcome: SQLMarker.Outcome
  }

  private struct Question {
    let target: SaveTarget
    let ticket: UInt32
    /// The first request after the save.
    let request: UInt64
    var deadline: UInt64?
  }

  /// The char-server drops `##` variables while it has no login-server.
  static let silence: SQLFailure = SQLFailure(number: 0, table: "", message: "the login-server does not answer")
  /// From the moment at which the char-server has passed the variables on.
  private static let loginPatience: UInt64 = Nanoseconds.seconds(10)
  /// Each is a notice in `status`.
  private static let adjustedLimit: Int = 4

  private var open: [SQLMarker.Server: Deque<Question>] = [:]
  private var lastTicket: UInt32 = 0
  /// The servers that run without the library.
  private(set) var unwatched: Set<SQLMarker.Server> = []
  /// The latest of each table, oldest first.
  private(set) var adjusted: [AdjustedSave] = []
  /// The latest error outside a save.
  private(set) var strayFailure: (failure: SQLFailure, at: UInt64)?

  /// The last request whose answer counts as a proof.
  func limit(_ settled: UInt64) -> UInt64 {
    open.values.reduce(settled) { min($0, $1.first.map { $0.request - 1 } ?? .max) }
  }

  /// Finds out which servers have the library.
  func greet(_ step: inout Step) { mark(.after, SQLMarker.Server.allCases, ticket: 0, &step) }

  /// The servers to ask about a save. Even without the library, the login-server's answer shows that it has the variables.
  /// A value that contains `##` only causes a needless question.
  ///
  /// - Parameter isSuspect: an earlier save of the target may be repeated, so this one must be followed too.
  private func servers(writing save: Frame, isSuspect: Bool) -> [SQLMarker.Server] {
    let isShared =
      save.command == Command.saveRegistry
      && save.bytes.dropFirst(VariableChange.headerSize).firstRange(of: "##".utf8) != nil
    return isShared ? [.char, .login] : isSuspect || !unwatched.contains(.char) ? [.char] : []
  }

  /// `send` sends the save. Returns the ticket and the number of its reports, or nil if no server would report.
  mutating func ask(
    about save: Frame, to target: SaveTarget, isSuspect: Bool, provenBy request: UInt64, _ step: inout Step,
    send: (inout Step) -> Void
  ) -> (ticket: UInt32, reports: Int)? {
    let servers = servers(writing: save, isSuspect: isSuspect)
    guard !servers.isEmpty else {
      send(&step)
      return nil
    }
    lastTicket = lastTicket % (SQLMarker.ticketLimit - 1) + 1
    mark(.before, servers, ticket: lastTicket, &step)
    send(&step)
    mark(.after, servers, ticket: lastTicket, &step)
    for server in servers {
      open[server, default: []].append(Question(target: target, ticket: lastTicket, request: request))
    }
    return (lastTicket, servers.count)
  }

  private func mark(_ side: SQLMarker.Side, _ servers: [SQLMarker.Server], ticket: UInt32, _ step: inout Step) {
    for server in servers { step.sendUp(upTo: SQLMarker.size, SQLMarker(side, server, ticket: ticket).write) }
  }

  mutating func read(_ answer: Frame, to marker: SQLMarker, at time: UInt64) -> [Report] {
    guard let (outcome, adjustment) = try? SQLMarker.read(answer) else { return [] }
    if outcome == .unknown { unwatched.insert(marker.server) } else { unwatched.remove(marker.server) }
    if marker.side == .before, case .failed(let failure) = outcome { strayFailure = (failure, time) }
    guard marker.side == .after, open[marker.server]?.contains(where: { $0.ticket == marker.ticket }) == true else {
      return []
    }
    let skipped = giveUp(on: marker.server) { $0.ticket != marker.ticket }
    guard let question = open[marker.server]?.popFirst() else { return skipped }
    if marker.server == .char, let index = open[.login]?.lastIndex(where: { $0.ticket == marker.ticket }) {
      open[.login]?[index].deadline = time &+ SQLWatch.loginPatience
    }
    if let cause = adjustment {
      adjusted = adjusted.filter { $0.cause.table != cause.table }.suffix(SQLWatch.adjustedLimit - 1)
      adjusted.append(AdjustedSave(target: question.target, cause: cause, time: time))
    }
    return skipped + [Report(target: question.target, ticket: question.ticket, outcome: outcome)]
  }

  mutating func postponeDeadlines(by span: UInt64) {
    for index in open[.login]?.indices ?? 0..<0 { open[.login]?[index].deadline? &+= span }
  }

  /// The questions that the login-server has left unanswered.
  mutating func expire(at time: UInt64) -> [Report] { giveUp(on: .login) { $0.deadline ?? .max <= time } }

  private mutating func giveUp(on server: SQLMarker.Server, while isLost: (Question) -> Bool) -> [Report] {
    var reports: [Report] = []
    while let question = open[server]?.first, isLost(question) {
      open[server]?.removeFirst()
      reports.append(Report(target: question.target, ticket: question.ticket, outcome: .failed(SQLWatch.silence)))
    }
    return reports
  }
}
