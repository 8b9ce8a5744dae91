import Backups
import Control
import Glibc
import KeyStore

/// The game's tables and the map state as of one cut (`docs/design/home.md`).
struct GameSnapshot {
  /// The last attempt accepts a missing shard, because the database matters more.
  private static let attempts: Int = 8
  /// Seconds between attempts. A failover ends within all of them.
  private static let pause: UInt32 = 2
  /// Above the node's own limit.
  private static let collectionTime: Duration = .seconds(3_600)

  let at: Timestamp
  let state: CutStateReply
  let mapState: [UInt8]
  /// `nil` if no table was locked.
  let lockSeconds: Double?
  /// False if a shard is missing, or a mail was under way.
  let isComplete: Bool

  /// The dumps have copied the game's tables when this returns.
  init(_ dumps: [DatabaseDump], _ console: Console) throws(Fault) {
    var attempt = 1
    while true {
      let isLast = attempt == GameSnapshot.attempts
      do throws(Fault) {
        self = try GameSnapshot(dumps, mayLackShards: isLast, console)
        return
      } catch {
        for dump in dumps { dump.cancel() }
        // A missing right will not pass by itself.
        guard !isLast, error.code == ErrorCode.backupFailed.rawValue, error.notes != [DatabaseAdministrator.advice]
        else { throw error }
        console.say("\(error.sentence); trying again ...")
      }
      attempt += 1
      sleep(GameSnapshot.pause)
    }
  }

  private init(_ dumps: [DatabaseDump], mayLackShards: Bool, _ console: Console) throws(Fault) {
    for dump in dumps { try dump.prepare() }
    let client = try console.connect(timeout: OpenCut.timeout)
    client.onSlow = nil
    let cut: OpenCut = try OpenCut(on: client)
    let (start, incomplete) = (
      ContinuousClock.now, Fault(.backupFailed, ["reason": "a shard did not take part, or a mail was under way"])
    )
    (at, isComplete) = (console.now, cut.isComplete)
    do throws(Fault) {
      guard cut.isComplete || mayLackShards else { throw incomplete }
      for dump in dumps { try dump.start() }
    } catch {
      // Otherwise saves would wait until the node gives the cut up.
      try? cut.end()
      throw error
    }
    try cut.endAndCollect()
    // A small database should not stay locked while a large one is read.
    let locking = dumps.filter(\.locksTables).sorted { $0.bytes < $1.bytes }
    for dump in locking { try dump.awaitGameTables() }
    lockSeconds = locking.isEmpty ? nil : (ContinuousClock.now - start) / .seconds(1)
    guard let reply = try client.next(CutStateReply.self, within: GameSnapshot.collectionTime), let file = reply.file
    else { throw Fault(.noNode, ["socket": try console.socketPath()], evidence: ["the node closed the connection"]) }
    defer { unlink(file) }
    guard mayLackShards || reply.shards.allSatisfy({ $0.state != .missing }) else { throw incomplete }
    (state, mapState) = (reply, try WorldFile.content(file, limit: 1 << 30))
    for dump in dumps { try dump.awaitGameTables() }
  }
}
