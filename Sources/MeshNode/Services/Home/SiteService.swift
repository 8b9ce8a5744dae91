import Configuration
import Control
import EventLoop
import HostSetup
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Wire

/// Tells the rAthena roles about their surroundings: this host's addresses, open door ports, and home's settings.
final class SiteService: Service {
  unowned let shell: Shell
  private let orders: OrderFile
  private let mapServers: MapServerService
  private let machine: MachineService
  private let tree: TreeWatchService
  private var home: HomeSettingsHost?
  private var doorPorts: DoorPorts?
  private var survey: SiteSurvey = SiteSurvey()

  init(_ shell: Shell, orders: OrderFile, mapServers: MapServerService, machine: MachineService, tree: TreeWatchService)
  {
    self.shell = shell
    self.orders = orders
    self.mapServers = mapServers
    self.machine = machine
    self.tree = tree
  }

  var warnings: [Warning] {
    shell.roles.missedArrivals.prefix(StatusService.warningsOfAKind).map {
      let step = $0.step == .door ? "did not connect there" : "connected, but did not reach a map"
      return Warning(
        .playersDoNotArrive, ["count": "\($0.count)", "address": "\($0.address)", "step": step],
        subject: hostName($0.host))
    }
  }

  func start() {
    guard let rathena = shell.rathena else { return }
    doorPorts = DoorPorts(loop) { [unowned self] endpoint, isOpen in
      if let address = LinkAddress(endpoint) { gather(.rathena(.probed(address, isOpen: isOpen))) }
    }
    home = HomeSettingsHost(
      loop, settings, own: identity.host, isBridge: rathena.duties.bridge != nil, isHome: rathena.hasOperatorDatabase,
      changed: { [unowned self] in adopt($0) }, tell: { [unowned self] in tell($0) })
    adopt(home?.current)
    openCharDoor(rathena)
  }

  func tick(_ count: UInt64) {
    guard let rathena = shell.rathena, shell.ending.phase != .closing else { return }
    let now = loop.now
    if !shell.ending.hasBegun {
      let linked = shell.isActiveBridge ? shell.linkedHosts : []
      home?.tick(at: now.monotonic, linked: linked) { host, all in
        let needed: HomeSettings = needsClientRules(host) ? all : all.withoutAddresses
        gather(.rathena(.reply(topic: .homeSettings, to: host, needed.bytes)))
      }
      let isServed = shell.roles.isGameServed
      if let failure = rathena.stockPort?.keep(isServed: isServed, at: now.monotonic, rathena.sockets) {
        warnOfPort(failure)
      }
      openCharDoor(rathena)
    }
    var site = survey.site(shell.settings.network, at: now.monotonic)
    (site.stockPort, site.home) = (rathena.stockPort?.publicPort, home?.current)
    site.subnets = tree.subnets
    site.uplink = machine.uplink.bitsPerSecond
    if shell.stewardship.stewardHost(seenBy: identity.host) == identity.host { site.drained = orders.book.drained }
    if orders.drainsHere { site.drained.insert(identity.host) }
    gather(.rathena(.site(site)))
    doorPorts?.tick(at: now.monotonic, shell.doorsToProbe.map(\.endpoint))
  }

  func follow(_ event: NodeEvent) {
    if case .rathena(.reply(.homeSettings, let bytes)) = event { home?.received(bytes) }
  }

  func settingsChanged() { applyClientRules() }
  func homeRoleChanged(from before: HomeRole) { if shell.rathena?.homeRole == .serving { home?.takeOver(settings) } }

  func stop() { doorPorts?.close() }

  private func openCharDoor(_ rathena: RathenaHost) {
    for failure in rathena.charDoorPorts?.keep(on: HostAddresses.all(), rathena.sockets) ?? [] { warnOfPort(failure) }
  }

  private func warnOfPort(_ failure: String) {
    tell(Announcement(name: .doorPort, level: .warning, subject: identity.host, text: failure, code: .portInUse))
  }

  private func adopt(_ settings: HomeSettings?) {
    applyClientRules()
    if let settings { mapServers.use(settings) }
  }

  private func applyClientRules() {
    guard let rathena = shell.rathena else { return }
    var rules = ClientRules(settings.clients)
    if let current = home?.current { rules.addressRules = current.rules }
    rathena.sockets.isExempt = rules.exempts
    gather(.rathena(.clientRules(rules)))
  }
}
