import RathenaProtocol
import Wire

/// A fake char-server that fake map-servers can also call without a node between them.
///
/// It takes the node's part in the extension's protocol, but keeps no map state. Bridges and players pass unchanged.
package struct DirectLinks: Part {
  private enum Caller {
    /// Its first frame is incomplete.
    case unknown([UInt8])
    case mapServer(ExtensionCutter)
  }

  /// Link bytes per message. Frames are cut anywhere.
  private static let linkSlice: Int = 60_000

  package private(set) var server: StockCharServer
  private var callers: [ConnectionID: Caller] = [:]

  package init(to server: StockCharServer) { self.server = server }

  /// Wraps bytes of the char-link in the extension's messages.
  package static func messages(carrying frames: [UInt8]) -> [UInt8] {
    var bytes: [UInt8] = []
    for start in stride(from: 0, to: frames.count, by: linkSlice) {
      bytes += frames[start...].prefix(linkSlice).withUnsafeBytes { ExtensionMessage.link($0).encoded() }
    }
    return bytes
  }

  package var deadline: UInt64? { server.deadline }

  package mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    switch input {
    case .opened(let connection): callers[connection] = .unknown([])
    case .closed(let connection): callers[connection] = nil
    case .received(let connection, let bytes): return receive(bytes, from: connection, now, into: &effects)
    case .due, .stop: break
    }
    pass(input, now, into: &effects)
  }

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    var frames: [UInt8] = []
    switch callers[connection] {
    case nil: return pass(.received(connection, bytes), now, into: &effects)
    case .unknown(let begun):
      frames = begun + bytes
      callers[connection] = .unknown(frames)
      guard frames.count >= FrameTable.smallest else { return }
      let isLogin: Bool = frames.withUnsafeBytes(Command.of) == Command.login
      guard !isLogin || frames.count >= ExtensionState.loginSize else { return }
      // A map-server sends nothing more until its login is answered.
      if isLogin, ExtensionState(login: frames) == .active {
        callers[connection] = .mapServer(ExtensionCutter())
        effects.steps.append(.send(connection, ExtensionMessage.restore(hasState: false, isReduced: false).encoded()))
      } else {
        callers[connection] = nil
      }
    case .mapServer(var cutter):
      do throws(WireError) {
        try cutter.cut(bytes) { if case .link(let piece) = $0 { frames += piece } }
      } catch {
        effects.report("link dropped", ["because": .text("\(error)")])
        effects.steps.append(.close(connection))
        return handle(.closed(connection), now: now, into: &effects)
      }
      callers[connection] = .mapServer(cutter)
    }
    frames.withUnsafeBytes { pass(.received(connection, $0), now, into: &effects) }
  }

  private mutating func pass(_ input: PartInput, _ now: UInt64, into effects: inout PartEffects) {
    var own: PartEffects = PartEffects()
    server.handle(input, now: now, into: &own)
    for step in own.steps {
      if case .close(let connection) = step { callers[connection] = nil }
      if case .send(let connection, let bytes) = step, case .mapServer = callers[connection] {
        effects.steps.append(.send(connection, DirectLinks.messages(carrying: bytes)))
      } else {
        effects.steps.append(step)
      }
    }
  }
}
