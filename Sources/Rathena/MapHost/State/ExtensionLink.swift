import RathenaProtocol
import Wire

/// Reads a map-server's char-link: checks the extension's announcement, and collects its messages into batches.
struct ExtensionLink {
  static let batchLimit: Int = 64 << 20

  /// Everything up to a commit.
  struct Batch {
    var link: [UInt8] = []
    var changes: [MapRecordChange] = []
    var relays: [RelayMessage] = []
    var replacesAll: Bool = false
    var size: Int = 0

    mutating func append(_ next: Batch) {
      if next.replacesAll { (changes, replacesAll) = ([], true) }
      link += next.link
      changes += next.changes
      relays += next.relays
      size += next.size
    }
  }

  enum Output {
    /// What the login frame says. Unless the extension is active, the link must be closed.
    case announced(ExtensionState)
    case batch(Batch)
    case restored(applied: UInt32, dropped: UInt32, microseconds: UInt32)
    case report([UInt8])
    case reloaded(ReloadAnswer)
    /// The link must be closed.
    case fault(WireError)
  }

  private(set) var isAnnounced: Bool = false
  private var login: [UInt8] = []
  private var cutter: ExtensionCutter = ExtensionCutter()
  private var batch: Batch = Batch()
  private var hasFailed: Bool = false

  mutating func receive(_ bytes: UnsafeRawBufferPointer) -> [Output] {
    guard !isAnnounced, !hasFailed else { return unwrap(bytes) }
    login += bytes
    let isLogin = login.withUnsafeBytes { $0.count < 2 || Command.of($0) == Command.login }
    guard !isLogin || login.count >= ExtensionState.loginSize else { return [] }
    var received = login
    login = []
    let found = isLogin ? ExtensionState(login: received) : .absent
    (isAnnounced, hasFailed) = (found == .active, found != .active)
    guard isAnnounced else { return [.announced(found)] }
    for index in ExtensionState.place { received[index] = 0 }
    return [.announced(found), .batch(Batch(link: Array(received.prefix(ExtensionState.loginSize))))]
      + received[ExtensionState.loginSize...].withUnsafeBytes { unwrap($0) }
  }

  private mutating func unwrap(_ bytes: UnsafeRawBufferPointer) -> [Output] {
    guard !hasFailed else { return [] }
    var outputs: [Output] = []
    var cutter = cutter
    do {
      try cutter.cut(bytes) { message throws(WireError) in
        if let output = try take(message) { outputs.append(output) }
      }
    } catch {
      (hasFailed, batch) = (true, Batch())
      outputs.append(.fault(error))
    }
    self.cutter = cutter
    return outputs
  }

  private mutating func take(_ message: ExtensionMessage) throws(WireError) -> Output? {
    batch.size += message.sizeLimit
    guard batch.size <= ExtensionLink.batchLimit else { throw .tooLarge }
    switch message {
    case .link(let bytes): batch.link += bytes
    case .change(let change): batch.changes.append(change)
    case .relay(let message):
      if let answer = ReloadAnswer(message) { return .reloaded(answer) }
      batch.relays.append(message)
    case .miss(let call): batch.relays.append(RelayMessage(.miss, body: call.encoded))
    case .commit(let replacesAll):
      defer { batch = Batch() }
      batch.replacesAll = replacesAll
      return .batch(batch)
    case .restored(let applied, let dropped, let microseconds):
      return .restored(applied: applied, dropped: dropped, microseconds: microseconds)
    case .report(let text): return .report(text)
    case .restore, .address: throw .invalid
    }
    return nil
  }
}
