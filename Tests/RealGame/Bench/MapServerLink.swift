import Glibc
import MeshLab
import RathenaMapHost
import RathenaProtocol
import Wire

/// The scripted node's end of one map-server's link. Frames pass through a `HostLink`, as in a real node, because it
/// places entering players.
final class MapServerLink {
  /// Everything up to a commit.
  struct Batch {
    /// For the char-server, in upstream's form.
    var frames: [GamePacket] = []
    var changes: [MapRecordChange] = []
    var relays: [RelayMessage] = []
    var replacesAll: Bool = false
  }

  enum Event {
    case batch(Batch)
    case restored(applied: Int, dropped: Int)
    case problem(String)
  }

  private let socket: LinkSocket
  private var host: HostLink
  private var effects: HostLinkEffects = HostLinkEffects(buffer: MessageBuffer(capacity: 64 << 10, limit: .max))
  private var login: [UInt8] = []
  private var cutter: ExtensionCutter = ExtensionCutter()
  private var batch: Batch = Batch()
  private var linkBytes: [UInt8] = []
  private var events: [Event] = []

  init(on machine: Machine, dialect: LinkDialect) throws {
    socket = try machine.visit { try LinkSocket() }
    host = HostLink(reign: Reign(shard: ShardID(rawValue: 1), host: HostID(rawValue: 1), epoch: Epoch(1)))
    host.dialect = dialect
    _ = pass(.bridgeOpened)
  }

  var port: UInt16 { socket.port }
  var interest: pollfd { socket.interest }
  /// All complete batches have been returned by then. An incomplete one is lost, as in a real node.
  var isClosed: Bool { socket.isClosed }

  func send(_ message: ExtensionMessage) { socket.send(message.encoded()) }
  func flush() { socket.flush() }

  /// Gives the map-server a frame of the char-server.
  func deliver(_ frame: GamePacket) {
    var frames = frame.bytes.withUnsafeBytes { pass(.bridge($0)) }
    // There is no outbox with earlier saves to send first.
    if host.isResending { frames += pass(.resent) }
    if !frames.isEmpty { events.append(.batch(Batch(frames: frames))) }
  }

  /// Returns what has happened since the last call, without waiting.
  func receive() throws -> [Event] {
    var bytes = socket.receive()
    if login.count < ExtensionState.loginSize {
      let part = bytes.prefix(ExtensionState.loginSize - login.count)
      login += part
      bytes.removeFirst(part.count)
      if login.count == ExtensionState.loginSize { try acceptLogin() }
    }
    if !bytes.isEmpty { try bytes.withUnsafeBytes { try cutter.cut($0) { take($0) } } }
    defer { events = [] }
    return events
  }

  private func acceptLogin() throws {
    let state = ExtensionState(login: login)
    guard state == .active else { throw LabError("the map-server's extension is \(state)") }
    events.append(.batch(Batch(frames: login.withUnsafeBytes { pass(.mapServer($0)) })))
  }

  private func take(_ message: ExtensionMessage) {
    switch message {
    case .link(let bytes): linkBytes += bytes
    case .change(let change): batch.changes.append(change)
    case .relay(let relayed): batch.relays.append(relayed)
    case .commit(let replacesAll):
      (batch.frames, batch.replacesAll) = (linkBytes.withUnsafeBytes { pass(.mapServer($0)) }, replacesAll)
      events.append(.batch(batch))
      (batch, linkBytes) = (Batch(), [])
    case .restored(let applied, let dropped, _): events.append(.restored(applied: Int(applied), dropped: Int(dropped)))
    // A battle pauses for a member who reconnects.
    case .report(let text) where text.starts(with: "Waiting: ".utf8) && text.contains("battleground team".utf8): break
    case .report(let text): events.append(.problem("the extension reports: " + String(decoding: text, as: UTF8.self)))
    case .miss(let call):
      let words = [call.command, call.npc, call.target].map { String(decoding: $0, as: UTF8.self) }
      events.append(.problem("`\(words[0])` of \(words[1]) has not reached \(words[2])"))
    case .restore, .address: events.append(.problem("the extension has sent a message that only a node may send"))
    }
  }

  /// Returns the frames for the char-server.
  private func pass(_ input: HostLinkInput) -> [GamePacket] {
    host.handle(input, into: &effects)
    defer { effects.removeAll() }
    for range in effects.toMapServer { send(.link(UnsafeRawBufferPointer(effects.buffer.bytes(of: range)))) }
    for event in effects.events where event != .loggedIn && event != .serving {
      events.append(.problem("the char-link reports \(event)"))
    }
    return effects.toBridge.map { GamePacket(bytes: [UInt8](effects.buffer.bytes(of: $0.message))) }
  }
}
