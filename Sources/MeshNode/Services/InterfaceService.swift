import HostSetup
import NodeCore
import NodeRuntime
import SecureChannel

/// Lets the node send to a network whose interface has come up after its start, as with a slow DHCP server or a VPN.
final class InterfaceService: Service {
  /// In seconds.
  private static let period: UInt64 = 3

  unowned let shell: Shell

  init(_ shell: Shell) { self.shell = shell }

  func tick(_ count: UInt64) {
    guard count % InterfaceService.period == 0, shell.ports.isOnAllAddresses else { return }
    command(.reach(ReachSet(listening: HostAddresses.all())))
  }
}
