import EventLoop
import GameSQL
import Wire

/// A loopback port for map-servers.
final class ProxyPort: ListenerClient {
  private final class Connection: StreamClient, SQLSocket {
    var handler: (any SQLSocketHandler)?
    private let stream: EventLoop.Stream

    init(_ stream: EventLoop.Stream) {
      self.stream = stream
      stream.writeLimit = 2 * SQLResult.sizeLimit
    }

    var isOpen: Bool { stream.isWritable }

    func send(_ bytes: [UInt8]) { if isOpen, stream.write(bytes) == .refused { stream.close() } }
    func hangUp() { stream.finish() }
    func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) { handler?.received(bytes) }
    func ended(_ stream: EventLoop.Stream) { stream.close() }
    func closed(_ stream: EventLoop.Stream, _ error: UVError?) { handler.take()?.closed() }
  }

  private static let connectionLimit: Int = 4_096

  private(set) var number: UInt16 = 0
  private let serve: (any SQLSocket) -> any SQLSocketHandler
  private var newcomers: [Connection] = []

  init(_ loop: Loop, number: UInt16, serve: @escaping (any SQLSocket) -> any SQLSocketHandler) throws {
    self.serve = serve
    let address = Endpoint(ipv4: 0x7f00_0001, port: number)
    self.number = try loop.listen(on: address, limit: ProxyPort.connectionLimit, client: self).local?.port ?? number
  }

  func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? {
    let connection = Connection(stream)
    newcomers.append(connection)
    return connection
  }

  /// The map-server reports the failed connection.
  func acceptFailed(_ error: UVError, by listener: Listener) {}

  /// At the end of the turn, when the new streams can take a greeting.
  func greet() {
    while let connection = newcomers.popLast() { if connection.isOpen { connection.handler = serve(connection) } }
  }
}
