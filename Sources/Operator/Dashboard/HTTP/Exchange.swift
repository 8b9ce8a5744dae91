import NIOCore
import NIOHTTP1

/// Answers the first request of a connection and closes it.
final class Exchange: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart

  /// For a client that does not read.
  private static let writeLimit: TimeAmount = .seconds(20)

  private let site: any Site
  private let patience: TimeAmount
  private var deadline: Scheduled<Void>?
  private var answer: Task<Void, Never>?

  /// - Parameter patience: how long the client may take to send the head of its request.
  init(_ site: any Site, patience: TimeAmount) {
    self.site = site
    self.patience = patience
  }

  func handlerAdded(context: ChannelHandlerContext) { deadline = Self.close(context.channel, in: patience) }

  func handlerRemoved(context: ChannelHandlerContext) {
    deadline?.cancel()
    answer?.cancel()
  }

  /// For a request that cannot be parsed, the pipeline has already sent status 400.
  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard answer == nil, case .head(let head) = unwrapInboundIn(data) else { return }
    deadline?.cancel()
    let (site, channel) = (site, context.channel)
    answer = Task { await Exchange.answer(head, from: site, on: channel) }
  }

  private static func answer(_ head: HTTPRequestHead, from site: any Site, on channel: any Channel) async {
    let response =
      head.method == .GET || head.method == .HEAD
      ? await site.respond(to: Request(head))
      : Response(refusing: .methodNotAllowed, "the dashboard is read-only").with("Allow", "GET, HEAD")
    // A write fails only when the client has gone.
    try? await send(response, for: head, to: channel)
    channel.close(promise: nil)
  }

  private static func send(_ response: Response, for request: HTTPRequestHead, to channel: any Channel) async throws {
    func write(_ part: HTTPServerResponsePart) async throws {
      let deadline = close(channel, in: writeLimit)
      defer { deadline.cancel() }
      try await channel.writeAndFlush(part).get()
    }
    var head = response.head
    // A proxy that speaks HTTP/1.0 cannot read chunks.
    if request.version == .http1_0 { head.version = .http1_0 }
    try await write(.head(head))
    guard request.method != .HEAD else { return }
    switch response.body {
    case .bytes(let bytes): try await write(.body(.byteBuffer(ByteBuffer(bytes: bytes))))
    case .stream(var source, let subscription):
      defer { withExtendedLifetime(subscription) {} }
      for await _ in subscription.wakeups {
        let frames = source.take()
        if !frames.isEmpty { try await write(.body(.byteBuffer(ByteBuffer(bytes: frames)))) }
      }
    }
    try await write(.end(nil))
  }

  private static func close(_ channel: any Channel, in time: TimeAmount) -> Scheduled<Void> {
    channel.eventLoop.scheduleTask(in: time) { channel.close(promise: nil) }
  }
}
