import MeshLab
import Synchronization

/// A player at a site of their own, on a thread of their own, who walks to and fro and logs in again after a disconnect.
final class Walker {
  private struct Record {
    var isWanted: Bool = true
    var account: Int = 0
    var disconnects: Int = 0
    /// When a map-server last answered a step.
    var servedAt: Double = 0
    var pings: [Double] = []
  }

  private final class Shared: Sendable {
    let record: Mutex<Record> = Mutex(Record())
  }

  private static let step: Double = 0.4
  /// Seconds until the client gives up a silent connection.
  private static let silenceLimit: Double = 30
  /// A real client asks for the time even while it walks. A door answers if no map-server does.
  private static let tickPeriod: Double = 10
  /// The login-server blocks an address that connects five times, each within 3 s of the last.
  private static let loginPause: Double = 3.5

  private let shared: Shared = Shared()
  private let job: LabJob<Void>

  init(user: String, server: GameServer, at machine: Machine) throws {
    job = try LabJob { [shared] in try machine.visit { Walker.play(user: user, server: server, shared) } }
  }

  deinit { shared.record.withLock { $0.isWanted = false } }

  var account: Int { shared.record.withLock(\.account) }
  var disconnects: Int { shared.record.withLock(\.disconnects) }
  var servedAt: Double { shared.record.withLock(\.servedAt) }
  /// Seconds for which the player has waited beyond the pause between two steps.
  var waited: Double { max(0, LabClock.now - servedAt - Walker.step) }

  /// Logs out, and returns the median time from a step to its answer, in milliseconds.
  func leave() throws -> Double {
    shared.record.withLock { $0.isWanted = false }
    try job.finish()
    let pings = shared.record.withLock(\.pings).sorted()
    return pings.isEmpty ? 0 : 1_000 * pings[pings.count / 2]
  }

  private static func play(user: String, server: GameServer, _ shared: Shared) {
    let loop = GameLoop()
    loop.patience = silenceLimit
    let client = loop.addClient(user: user, server: server)
    client.sourceAddress = { 0 }
    while shared.record.withLock(\.isWanted) {
      if (try? client.logIn()) != nil {
        shared.record.withLock { [account = client.account] in $0.account = account }
        if (try? walk(client, loop, shared)) != nil { return client.disconnect() }
        shared.record.withLock { $0.disconnects += 1 }
      }
      client.disconnect()
      LabClock.pause(loginPause)
    }
  }

  /// Throws after a disconnect.
  private static func walk(_ client: GameClient, _ loop: GameLoop, _ shared: Shared) throws {
    let (x, y) = client.view.cell
    var (isOut, tickedAt) = (false, LabClock.now)
    while shared.record.withLock(\.isWanted) {
      guard client.isConnected, LabClock.now < client.heardAt + silenceLimit else { throw LabError("disconnected") }
      isOut.toggle()
      let start = LabClock.now
      client.discardInbox()
      if start > tickedAt + tickPeriod {
        client.send(GamePacket(0x0360, .u32(0)))
        tickedAt = start
      }
      client.walk(x: x, y: y + (isOut ? 1 : 0))
      while !client.hasReceived(0x0087), LabClock.now < start + step { try loop.run(for: 0) }
      if client.hasReceived(0x0087) {
        shared.record.withLock {
          $0.servedAt = LabClock.now
          $0.pings.append(LabClock.now - start)
        }
      }
      try loop.run(for: start + step - LabClock.now)
    }
  }
}
