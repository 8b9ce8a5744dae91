import Control
import Monitoring
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import SystemPackage
import Wire

/// Serves a site on one address, within limits on connections.
final class WebServer: Sendable {
  private static let connectionLimit: Int = 64
  /// For one address or IPv6 /64. Loopback is exempt, since a proxy's clients all come from there.
  private static let addressLimit: Int = 16
  private static let headerSizeLimit: Int = 16 << 10
  private static let loop: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)

  private let site: any Site
  private let board: Board
  private let clients: Mutex<[Endpoint: Int]> = Mutex([:])

  init(_ site: any Site, board: Board) {
    self.site = site
    self.board = board
  }

  /// Returns the site's URL.
  func listen(on endpoint: Endpoint) throws(Fault) -> String {
    do {
      let channel = try ServerBootstrap(group: Self.loop)
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .childChannelOption(.allowRemoteHalfClosure, value: true)
        .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try self.accept(channel) } }
        .bind(to: SocketAddress(ipAddress: endpoint.addressText, port: Int(endpoint.port))).wait()
      return "http://\(channel.localAddress.flatMap(Endpoint.init) ?? endpoint)/"
    } catch {
      let reason = (error as? IOError).map { "\(Errno(rawValue: $0.errnoCode))" } ?? "\(error)"
      throw Fault(.dashboardCannotListen, ["address": "\(endpoint)", "reason": reason])
    }
  }

  private func accept(_ channel: any Channel) throws {
    guard let peer = channel.remoteAddress.flatMap(Endpoint.init) else { throw ChannelError.alreadyClosed }
    let home = Endpoint(high: peer.high, low: peer.isIPv4 ? peer.low : 0, port: 0)
    let isAdmitted = admit(home, isLimited: peer.reach != .loopback)
    if isAdmitted {
      channel.closeFuture.whenComplete { _ in self.release(home) }
    } else {
      board.counts.withLock { $0.refusals += 1 }
    }
    var limits = NIOHTTPDecoderLimitConfiguration()
    (limits.maxHeaderFieldSize, limits.maxHeaderListSize) = (Self.headerSizeLimit, Self.headerSizeLimit)
    let pipeline = channel.pipeline.syncOperations
    try pipeline.configureHTTPServerPipeline(
      withPipeliningAssistance: false, withEncoderConfiguration: HTTPResponseEncoder.Configuration(),
      withDecoderLimitConfiguration: limits)
    try pipeline.addHandler(
      isAdmitted ? Exchange(site, patience: .seconds(5)) : Exchange(Full(), patience: .milliseconds(100)))
  }

  private func admit(_ home: Endpoint, isLimited: Bool) -> Bool {
    clients.withLock { clients in
      guard clients.values.reduce(0, +) < Self.connectionLimit,
        !isLimited || clients[home, default: 0] < Self.addressLimit
      else { return false }
      clients[home, default: 0] += 1
      return true
    }
  }

  private func release(_ home: Endpoint) {
    clients.withLock { $0[home] = $0[home].flatMap { $0 > 1 ? $0 - 1 : nil } }
  }

  private struct Full: Site {
    func respond(to request: Request) -> Response { Response(refusing: .serviceUnavailable, "too many connections") }
  }
}

extension Endpoint {
  fileprivate init?(_ address: SocketAddress) {
    guard let text = address.ipAddress, let port = address.port else { return nil }
    self.init(address: text, port: UInt16(port))
  }
}
