/// Everything that `mesh-sql` decides: the proxy for this host's map-servers and, at home, the turns of all hosts.
package final class SQLProxy {
  /// Reads the tree's configuration for a new map-server. `nil` keeps the map-server out.
  package typealias Survey = (ProxyUser) -> (routing: Routing, hasRemoteDatabase: Bool)?

  private unowned let machine: any SQLMachine
  private let survey: Survey
  private let isHome: Bool
  private let accounts: ProxyAccounts = ProxyAccounts()
  private let receipts: Receipts = Receipts()
  private let scheduler: TurnScheduler
  private let hosts: HostStreams
  private let bridge: BridgeStream
  private let home: HomeClient
  private var drain: Drain = Drain()
  private var nextSecond: UInt64 = 0

  /// - Parameter isHome: this host's database is the operator's.
  package init(_ machine: any SQLMachine, isHome: Bool, survey: @escaping Survey) {
    (self.machine, self.isHome, self.survey) = (machine, isHome, survey)
    (scheduler, bridge) = (TurnScheduler(machine, receipts), BridgeStream(machine))
    hosts = HostStreams(machine, scheduler)
    home = HomeClient(machine, bridge, scheduler, hasOperatorDatabase: isHome)
  }

  package func acceptMySQL(_ socket: any SQLSocket) -> any SQLSocketHandler { MySQLConnection(socket, accounts) }
  package func acceptExtension(_ socket: any SQLSocket) -> any SQLSocketHandler { ScriptConnection(socket, accounts) }

  package func obey(_ order: ProxyOrder) {
    switch order {
    case .user(let user):
      if let known = accounts[user.number] { return known.server.user = user }
      guard let (routing, hasRemoteDatabase) = survey(user) else { return }
      home.hasRemoteDatabase = hasRemoteDatabase
      accounts.add(ProxiedServer(user, machine, home, routing), machine)
      if !bridge.isUp { bridge.beat() }
    case .userEnded(let number): accounts.remove(number)
    case .fromBridge(let packet): bridge.received(packet)
    case .fromHost(let host, let isTrusted, let packet):
      if isHome { hosts.received(packet, from: host, isTrusted: isTrusted) }
    case .isHome(let isHome):
      home.hasOperatorDatabase = isHome
      home.copyReceipts { [unowned hosts] in hosts.share($0) }
      bridge.adopt = receipts.adopt
      if isHome { takeOver() }
    case .drain: drain.begin(now: machine.now)
    case .verdict(let id, let verdict): hosts.judged(id, verdict)
    case .pause(let milliseconds): scheduler.pause(for: UInt64(milliseconds))
    }
  }

  private func takeOver() {
    drain = Drain()
    scheduler.awaitPromotion()
    // The stream leads to the earlier home.
    bridge.reset()
  }

  private func advanceDrain() {
    if drain.admission != .open,
      let report = drain.advance(isIdle: scheduler.isIdle, haveHostsStopped: hosts.haveStopped, now: machine.now)
    {
      machine.tell(report)
    }
    home.ownAdmission = drain.admission
    hosts.admit(drain.admission)
  }

  /// Call after each batch of events. Returns when `tick` is due.
  package func settle() -> UInt64 {
    advanceDrain()
    home.settle()
    if accounts.all.contains(where: \.turn.isLingering) { return machine.now + 1 }
    let isIdle = scheduler.isIdle && home.isIdle && !accounts.all.contains(where: \.server.isBlocked)
    return isIdle && drain.admission == .open ? nextSecond : machine.now + 20
  }

  package func tick() {
    for account in accounts.all {
      account.turn.tick()
      account.server.tick()
    }
    hosts.tick()
    scheduler.tick()
    home.tick()
    guard machine.now >= nextSecond else { return }
    nextSecond = machine.now + 1_000
    for account in accounts.all { account.server.reportActivity() }
    if !accounts.all.isEmpty || bridge.adopt != nil { bridge.beat() }
  }
}
