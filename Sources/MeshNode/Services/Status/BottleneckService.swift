import Control
import EventLoop
import Gossip
import NodeCore
import NodeRuntime
import RathenaBridge
import Wire

/// Names the resource that makes the game slow: a host's processors, this host's disk, the database or a link.
final class BottleneckService: Service {
  private struct HostDelays {
    var loop: LastingDelay = LastingDelay(limit: Nanoseconds.milliseconds(100))
    var roundTrip: LastingDelay = LastingDelay(limit: Nanoseconds.milliseconds(400))
  }

  unowned let shell: Shell
  private var disk: LastingDelay = LastingDelay(limit: Nanoseconds.milliseconds(250))
  /// Only hosts that have been late, or still are.
  private var hosts: [HostID: HostDelays] = [:]

  init(_ shell: Shell) { self.shell = shell }

  func tick(_ count: UInt64) {
    disk.note(shell.storeDisk.takeLongestWrite())
    let (earlier, roundTrips) = (hosts, shell.links.takeRoundTrips())
    let outputWaits = shell.roles.outputWaits(now: loop.now)
    hosts = [:]
    for view in memberViews where view.status <= .dead {
      let isOwn = view.host == identity.host
      // A full line can make a host seem dead now and then. Its last load says nothing then.
      let reported = view.status == .dead ? 0 : view.load?.loopLag ?? 0
      let lag = isOwn ? shell.host.loopLag : LoadScale.value(reported, from: LoadScale.lagUnit)
      var delays = earlier[view.host] ?? HostDelays()
      delays.loop.note(lag)
      delays.roundTrip.note(isOwn ? 0 : max(roundTrips[view.endpoint.withPort(0)] ?? 0, outputWaits[view.host] ?? 0))
      if !delays.loop.isCalm || !delays.roundTrip.isCalm { hosts[view.host] = delays }
    }
  }

  var warnings: [Warning] {
    func warning(_ code: ErrorCode, _ delay: UInt64?, of host: HostID) -> Warning? {
      delay.map {
        Warning(code, ["host": name(of: host), "delay": Figures.short(nanoseconds: $0)], subject: hostName(host))
      }
    }
    let ofHosts = hosts.sorted { $0.key < $1.key }.flatMap { host, delays in
      [warning(.processorBusy, delays.loop.value, of: host), warning(.linkSlow, delays.roundTrip.value, of: host)]
    }
    let saveTime = shell.roles.multiplexer?.slowSaveTime(at: loop.now.monotonic)
    let own = [warning(.diskSlow, disk.value, of: identity.host), warning(.databaseSlow, saveTime, of: identity.host)]
    return own.compactMap(\.self) + ofHosts.compactMap(\.self).prefix(StatusService.warningsOfAKind)
  }
}
