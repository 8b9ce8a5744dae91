import EventLoop
import GameLogs
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// At the serving bridge, keeps all shards' shops in the operator's own tables.
final class ShopPublisher: Service {
  /// Ticks between two checks of unchanged tables.
  private static let checkPeriod: UInt64 = 60

  unowned let shell: Shell
  private var helper: ShopHelper?
  /// `nil` until a map-server serves. Before that, the tables may hold plain rAthena's shops.
  private var board: ShopBoard?
  /// Each host may report once per tick.
  private var reporters: Set<HostID> = []

  init(_ shell: Shell) { self.shell = shell }

  func start() {
    helper = gameDatabase.map { ShopHelper(shell, tree: $0.tree, inter: $0.inter, option: "--write-shops") }
  }

  func tick(_ count: UInt64) {
    guard let helper else { return }
    helper.tick()
    reporters = []
    guard shell.isActiveBridge, shell.rathena?.isDatabaseWritable == true,
      let presence = shell.roles.multiplexer?.presence
    else {
      board = nil
      return helper.stop()
    }
    if board == nil, shell.roles.isGameServed { board = ShopBoard() }
    // A stopping node leaves the shops listed, so that they reopen from a dump of the stopped game.
    guard helper.isReady, shell.rathena?.databaseAge == .current, !shell.ending.hasBegun else { return }
    let changes = board?.changes(owners: owners, now: loop.now.monotonic) { shop in
      presence.row(account: shop.account).flatMap {
        $0.player.character == shop.character && $0.state == .playing ? $0.reign.shard : nil
      }
    }
    guard let changes, changes.step == 0 || !changes.shops.isEmpty || count % ShopPublisher.checkPeriod == 0 else {
      return
    }
    helper.ask(changes.bytes) { [unowned self] in if $0 != ShopReport() { board?.publishAgain() } }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.bridge(.request(.shops, let host, let bytes))) = event, helper != nil,
      reporters.insert(host).inserted, let report = try? ShopReport(bytes)
    else { return }
    let receipt = board?.take(report, from: host, owners: owners, now: loop.now.monotonic) ?? ShopReceipt()
    gather(.rathena(.reply(topic: .shops, to: host, receipt.bytes)))
  }

  func stop() { helper.take()?.stop() }

  private var owners: [ShardID: HostID] {
    let multiplexer = shell.roles.multiplexer
    return (activeWorld()?.world.shards ?? []).reduce(into: [:]) { $0[$1.id] = multiplexer?.owner(of: $1.id)?.host }
  }
}
