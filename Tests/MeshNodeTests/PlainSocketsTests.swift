import EventLoop
import MeshLab
import NodeCore
import NodeRuntime
import RathenaProtocol
import Testing
import Wire

extension ShellTests {
  @Suite("Connections in the clear")
  struct PlainSocketsTests {
    /// A node that takes a guest for greeted when he has sent three bytes, and clients of its char door.
    private final class Bench: LoopClient, PlainSocketsClient, StreamClient {
      let loop: Loop
      let sockets: PlainSockets
      var clients: [EventLoop.Stream] = []
      var received: [PlainConnectionID: Int] = [:]
      var closed: Set<PlainConnectionID> = []
      var endedClients = 0
      let port: Endpoint
      private var condition: () -> Bool = { true }

      init(clients count: Int, room: Int, at kind: PlainSockets.Port = .charDoor) throws {
        let loop = try Loop()
        self.loop = loop
        sockets = PlainSockets(loop)
        port = try sockets.listen(on: .loopback(port: 0), for: kind, limit: room)
        sockets.client = self
        for _ in 1...count { try connect() }
      }

      func connect() throws { clients.append(try loop.connect(to: port, client: self)) }

      func run(until condition: @escaping () -> Bool) {
        self.condition = condition
        if !condition() { loop.run(self) }
      }

      func turnEnded(now: Now) { if condition() { loop.stop() } }
      func due(_ timer: Wire.Timer, at: UInt64, now: Now) {}
      func stalled(by: UInt64, now: Now) {}
      func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}

      // The node's side.
      func guest(_ connection: PlainConnectionID, saying login: UnsafeRawBufferPointer) -> RathenaGuest? { .player }
      func holdsBack(_ login: UnsafeRawBufferPointer) -> Bool { false }
      func accepted(_ connection: PlainConnectionID, _ guest: RathenaGuest) { received[connection] = 0 }
      func opened(_ connection: PlainConnectionID) {}
      func received(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer) {
        received[connection, default: 0] += bytes.count
        if received[connection, default: 0] >= 3 { sockets.greeted(connection) }
      }
      func closed(_ connection: PlainConnectionID) {
        closed.insert(connection)
        wake()
      }

      // The clients' side.
      func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {}
      func ended(_ stream: EventLoop.Stream) { stream.close() }
      func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
        endedClients += 1
        wake()
      }

      /// What closing handles tell comes behind the end of a turn; the next one would be a second away.
      func wake() { loop.schedule(Deadline(at: 0, timer: Wire.Timer(room: 1, kind: 0))) }
    }

    @Test("who has said only a part of his first packet gives his place back")
    func greetingLimit() async throws {
      try await onOwnThread {
        let bench = try Bench(clients: 3, room: 2)
        bench.run { bench.received.count == 2 && bench.endedClients == 1 }
        #expect(bench.sockets.turnedAway.withoutRoom == 1)
        for (client, size) in zip(bench.clients.filter(\.isOpen), [1, 3]) {
          _ = client.write([UInt8](repeating: 0x65, count: size))
        }
        bench.run { Set(bench.received.values) == [1, 3] }
        bench.sockets.tick(at: bench.loop.now.monotonic + PlainSockets.greetingLimit / 2)
        #expect(bench.sockets.turnedAway.silent == 0)
        bench.sockets.tick(at: bench.loop.now.monotonic + PlainSockets.greetingLimit + 1)
        bench.run { bench.endedClients == 2 && bench.closed.count == 1 }
        #expect(bench.sockets.turnedAway.silent == 1)
        #expect(bench.closed.allSatisfy { bench.received[$0] == 1 })
        bench.sockets.closeAll()
        for client in bench.clients { client.close() }
        bench.run { bench.endedClients == 3 && bench.closed.count == 2 }
        try bench.loop.close()
      }
    }

    /// As a map-server that stops. 2 MB are the final saves of 20 players.
    @Test(
      "what a map-server has said before a reset is all heard, whatever is written to it", arguments: [false, true])
    func lastWords(isHeld: Bool) async throws {
      try await onOwnThread {
        let bench = try Bench(clients: 1, room: 1, at: .charLink)
        let (server, login, saves) = (bench.clients[0], 60, 2_000_000)
        server.writeLimit = saves
        server.write([UInt8](repeating: 1, count: login))
        bench.run { bench.received.values.first == login }
        let link = try #require(bench.received.keys.first)
        if isHeld { bench.sockets.read(link, false) }
        // All of it arrives although the loop does not run.
        #expect(server.write([UInt8](repeating: 2, count: saves)) == .sent)
        #expect(LabClock.wait(upTo: 10, every: 0.01) { server.bytesAcknowledged ?? 0 >= login + saves })
        server.reset()
        for _ in 1...2 { [UInt8(0)].withUnsafeBytes { bench.sockets.write($0, to: link) } }
        if isHeld {
          bench.run { bench.endedClients == 1 }
          #expect(bench.received[link] == login && bench.closed.isEmpty)
          bench.sockets.read(link, true)
        }
        bench.run { bench.closed == [link] && bench.endedClients == 1 }
        #expect(bench.received[link] == login + saves && bench.sockets.turnedAway.overfull == 0)
        bench.sockets.closeAll()
        try bench.loop.close()
      }
    }

    @Test("a door that players cannot reach is found closed, and open when it is")
    func doorPorts() async throws {
      try await onOwnThread {
        let bench = try Bench(clients: 1, room: 4)
        var found: [Endpoint: Bool] = [:]
        let ports = DoorPorts(bench.loop) { address, isOpen in
          found[address] = isOpen
          bench.wake()
        }
        // Port 9 is for discarding, and nobody does that any more.
        ports.tick(at: 0, [bench.port])
        // A new address does not wait for the next round.
        ports.tick(at: 1, [bench.port, .loopback(port: 9)])
        bench.run { found.count == 2 }
        #expect(found == [bench.port: true, .loopback(port: 9): false])
        ports.close()
        bench.sockets.closeAll()
        for client in bench.clients { client.close() }
        bench.run { bench.endedClients == 1 && bench.closed.count == bench.received.count }
        try bench.loop.close()
      }
    }

    @Test("one address cannot take all places by saying nothing")
    func crowd() async throws {
      try await onOwnThread {
        let limit = PlainSockets.strangersLimit
        let bench = try Bench(clients: limit + 1, room: 4 * limit)
        bench.run { bench.received.count == limit && bench.endedClients == 1 }
        #expect(bench.sockets.turnedAway.crowded == 1)
        // Who says who he is, or goes, makes room for the next one.
        let open = bench.clients.filter(\.isOpen)
        _ = open[0].write([UInt8](repeating: 0x65, count: 3))
        open[1].close()
        bench.run { bench.received.values.contains(3) && bench.closed.count == 1 }
        for _ in 1...3 { try bench.connect() }
        bench.run { bench.received.count == limit + 2 && bench.sockets.turnedAway.crowded == 2 }
        bench.sockets.closeAll()
        for client in bench.clients { client.close() }
        bench.run { bench.endedClients == limit + 4 && bench.closed.count == limit + 2 }
        try bench.loop.close()
      }
    }
  }
}
