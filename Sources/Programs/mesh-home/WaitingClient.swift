/// A client that outlasts the absence of a server, and the loss of one that has not answered it.
final class WaitingClient: Conduit {
  private enum State { case waiting, joined, over }

  /// Beyond so many bytes, a waiting client is not read. Up to there, its leaving is noticed.
  private static let readLimit: Int = 4_096

  var receive: (ConduitEvent) -> Void = { _ in }
  private let client: any Conduit
  private let repeatLimit: Int
  private let wait: (WaitingClient) -> Void
  private var state: State = .waiting
  /// All that the client has sent. Nil once no other server may get it.
  private var request: [UInt8]? = []

  /// - Parameter repeatLimit: so many of the client's bytes may reach a second server.
  /// - Parameter wait: must call `attempt` later, or `drop`.
  init(_ client: any Conduit, repeatLimit: Int, wait: @escaping (WaitingClient) -> Void) {
    (self.client, self.repeatLimit, self.wait) = (client, repeatLimit, wait)
    client.receive = { [weak self] in self?.hear($0) }
  }

  var backlog: Int { client.backlog }

  var isPaused: Bool {
    get { client.isPaused }
    set { client.isPaused = newValue }
  }

  func attempt(_ join: (any Conduit) -> Bool) {
    guard state == .waiting, let bytes = request else { return }
    state = .joined
    if !join(self) { reset() }
    guard state == .joined, !bytes.isEmpty else { return }
    request = []
    hear(.data(bytes))
  }

  func drop() {
    state = .over
    client.reset()
  }

  func write(_ bytes: [UInt8]) {
    request = nil
    client.write(bytes)
  }

  func end() { client.end() }

  func finish() {
    state = .over
    client.finish()
  }

  func abandon() { if request == nil { finish() } else { reset() } }

  func reset() {
    guard state == .joined else { return }
    guard request != nil else { return drop() }
    state = .waiting
    wait(self)
  }

  private func hear(_ event: ConduitEvent) {
    switch (state, event) {
    case (.over, _), (_, .drained): break
    case (.waiting, .data(let bytes)):
      request? += bytes
      isPaused = request?.count ?? 0 > WaitingClient.readLimit
    case (.waiting, _): drop()
    case (.joined, .data(let bytes)):
      request = request.flatMap { $0.count + bytes.count <= repeatLimit ? $0 + bytes : nil }
    case (.joined, _): request = nil
    }
    if state == .joined { receive(event) }
  }
}
