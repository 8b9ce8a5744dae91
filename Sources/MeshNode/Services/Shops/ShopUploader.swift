import Configuration
import EventLoop
import GameLogs
import NodeCore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire

/// Reports the shops of this host's shards to the bridge. A lost report shows as a missing step in the next one.
final class ShopUploader: Service {
  /// In ticks.
  private static let (period, receiptLimit): (Int, Int) = (2, 10)

  unowned let shell: Shell
  private var helper: ShopHelper?
  private var receipt: ShopReceipt = ShopReceipt()
  private var ticksToWait: Int = 0

  init(_ shell: Shell) { self.shell = shell }

  func start() {
    guard shell.rathena?.duties.runsMapServers == true else { return }
    helper = ShopHelper(
      shell, tree: settings.supervisor.rathenaDirectory, inter: settings.supervisor.interConfiguration,
      option: "--read-shops")
  }

  func tick(_ count: UInt64) {
    guard let helper else { return }
    helper.tick()
    ticksToWait = max(0, ticksToWait - 1)
    guard helper.isReady, ticksToWait == 0, shell.canSendRequest else { return }
    var request = ShopReceipt()
    for link in shell.roles.links where link.isOwner {
      request.continues[link.reign.shard] = receipt.continues[link.reign.shard] ?? true
    }
    guard !request.continues.isEmpty else { return helper.stop() }
    receipt = ShopReceipt()
    helper.ask(request.bytes) { [unowned self] report in
      guard !report.shards.isEmpty else { return }
      ticksToWait = ShopUploader.receiptLimit
      gather(.rathena(.request(topic: .shops, report.bytes)))
    }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.reply(.shops, let bytes)) = event, let answer = try? ShopReceipt(bytes) else {
      return
    }
    (receipt, ticksToWait) = (answer, ShopUploader.period)
  }

  func stop() { helper.take()?.stop() }
}
