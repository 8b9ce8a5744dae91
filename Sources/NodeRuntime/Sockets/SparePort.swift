import EventLoop
import Wire

/// The UDP socket for `Detours`. It is opened on a new port when needed, and closed when nothing arrives on it.
final class SparePort {
  private static let idleLimit: UInt64 = Nanoseconds.seconds(60)

  private let loop: Loop
  private let ports: Ports
  private var detours: Detours = Detours()
  private var socket: Datagrams?
  private var lastActive: UInt64 = 0
  private var addresses: (advertised: Endpoint?, source: Endpoint?) = (nil, nil)

  init(_ loop: Loop, beside ports: Ports) {
    self.loop = loop
    self.ports = ports
  }

  /// Nil: the mesh port. That includes the case that no socket can be opened.
  func socket(for peer: Endpoint) -> Datagrams? {
    guard detours.usesSpare(for: peer, at: loop.now.monotonic) else { return nil }
    if socket == nil {
      socket = try? loop.datagrams(on: ports.endpoint.withPort(0), filter: ports.filter)
      lastActive = loop.now.monotonic
    }
    return socket
  }

  func heard(from peer: Endpoint, on datagrams: Datagrams) {
    if datagrams === socket { lastActive = loop.now.monotonic }
    detours.heard(from: peer, onSpare: datagrams === socket, at: loop.now.monotonic)
  }

  /// Once a second. `source` is where peers see this host.
  func tick(at monotonic: UInt64, advertised: Endpoint?, source: Endpoint?) {
    let hasNewAddress = addresses.advertised != nil && advertised != addresses.advertised
    let hasNewSource = addresses.source != nil && source != nil && source != addresses.source
    if hasNewAddress || hasNewSource { detours.addressChanged(at: monotonic) }
    addresses = (advertised, source ?? addresses.source)
    detours.expire(at: monotonic)
    if monotonic &- lastActive >= SparePort.idleLimit { close() }
  }

  func close() { socket.take()?.close() }
}
