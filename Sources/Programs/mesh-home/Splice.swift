import DequeModule

/// The replies that wait for `ReplyGate`.
final class HeldReplies {
  var announce: (_ ticket: UInt64) -> Void = { _ in }
  private var waiting: Deque<(ticket: UInt64, release: () -> Void)> = []
  private var lastTicket: UInt64 = 0

  func hold(_ release: @escaping () -> Void) {
    lastTicket += 1
    waiting.append((lastTicket, release))
    announce(lastTicket)
  }

  func pass(upTo ticket: UInt64) {
    while let first = waiting.first, first.ticket <= ticket { waiting.removeFirst().release() }
  }

  func discard() { waiting = [] }
}

/// Copies bytes between a client and a server, until the server ends.
final class Splice {
  /// Beyond so many waiting bytes, their source is not read.
  private static let backlogLimit: Int = 1 << 20

  private let client: any Conduit
  private let server: any Conduit
  private let gate: HeldReplies?
  private let ended: () -> Void
  private let awaitsServer: Bool
  private var heldBytes: Int = 0
  private var hasServerEnded: Bool = false
  private var isOver: Bool = false

  /// - Parameter gate: delays the server's bytes, and its end.
  /// - Parameter awaitsServer: after the client is gone, the splice lasts until the server has closed too.
  init(
    _ client: any Conduit, _ server: any Conduit, gate: HeldReplies?, awaitsServer: Bool, ended: @escaping () -> Void
  ) {
    (self.client, self.server, self.gate, self.awaitsServer, self.ended) = (client, server, gate, awaitsServer, ended)
    client.receive = { [weak self] in self?.fromClient($0) }
    server.receive = { [weak self] in self?.fromServer($0) }
    client.isPaused = false
  }

  func dropClient() {
    client.reset()
    if awaitsServer, !hasServerEnded { server.end() } else { reset() }
  }

  /// No held reply leaves afterwards.
  func reset() { close { $0.reset() } }

  /// Like `reset`, but the client reads an end, so no door takes it to another server.
  func dismiss() { close { if $0 === client { $0.finish() } else { $0.reset() } } }

  private func close(_ way: (any Conduit) -> Void) {
    guard !isOver else { return }
    isOver = true
    [client, server].forEach(way)
    ended()
  }

  private func fromClient(_ event: ConduitEvent) {
    switch event {
    case .data(let bytes): server.write(bytes)
    case .drained: break
    case .ended: server.end()
    case .closed: dropClient()
    }
    pace()
  }

  private func fromServer(_ event: ConduitEvent) {
    switch event {
    case .data(let bytes):
      heldBytes += bytes.count
      reply {
        $0.heldBytes -= bytes.count
        $0.client.write(bytes)
        $0.pace()
      }
    case .drained: break
    case .ended, .closed:
      guard !hasServerEnded else { return }
      hasServerEnded = true
      // Behind the gate, it is the server itself that has closed.
      if gate == nil, case .closed = event { return close { $0.abandon() } }
      reply { $0.close { $0.finish() } }
    }
    pace()
  }

  private func reply(_ action: @escaping (Splice) -> Void) {
    guard let gate else { return action(self) }
    gate.hold { [weak self] in if let self, !isOver { action(self) } }
  }

  private func pace() {
    guard !isOver else { return }
    client.isPaused = server.backlog > Splice.backlogLimit
    server.isPaused = client.backlog + heldBytes > Splice.backlogLimit
  }
}

/// Splices that are reset together.
final class SpliceGroup {
  private var splices: [UInt64: Splice] = [:]
  private var lastNumber: UInt64 = 0

  var isEmpty: Bool { splices.isEmpty }

  /// Without a server, the client is reset.
  func join(_ client: any Conduit, _ server: (any Conduit)?, gate: HeldReplies? = nil, awaitsServer: Bool = false) {
    guard let server else { return client.reset() }
    lastNumber += 1
    splices[lastNumber] = Splice(client, server, gate: gate, awaitsServer: awaitsServer) { [weak self, lastNumber] in
      self?.splices[lastNumber] = nil
    }
  }

  func dropClients() { for splice in splices.values { splice.dropClient() } }
  func dismiss() { for splice in splices.values { splice.dismiss() } }
  func reset() { for splice in splices.values { splice.reset() } }
}
