import EventLoop
import MeshLab
import MeshNode
import NodeRuntime
import RathenaTree
import Testing
import Wire

extension ShellTests {
  @Suite("What home offers")
  struct HomeTests {
    @Test func theMapPortAnswersWhileTheGameIsServed() throws {
      let loop = try Loop()
      let (sockets, plainServer) = (PlainSockets(loop), PlainSockets(loop))
      defer { for each in [sockets, plainServer] { each.closeAll() } }
      let endpoint = try plainServer.listen(on: .loopback(port: 0), for: .mapDoor, limit: 1)
      var port = StockMapPort(endpoint, limit: 8)
      func answers() -> Bool { Reachability.failure(host: "127.0.0.1", port: endpoint.port) == nil }
      // A child that another test is starting shares all sockets until its program runs.
      func closes() -> Bool { LabClock.wait(upTo: 10) { !answers() } }

      let failures = (1...2).map { port.keep(isServed: true, at: $0, sockets) }
      #expect(failures[0]?.contains("plain map-server") == true && failures[1] == nil)
      plainServer.closeAll()
      #expect(closes())
      let steps: [(isServed: Bool, at: UInt64, answers: Bool)] = [
        (true, 3, true), (false, 3 + StockMapPort.grace, true), (false, 4 + StockMapPort.grace, false),
        (true, 5 + StockMapPort.grace, true),
      ]
      for step in steps {
        let failure = port.keep(isServed: step.isServed, at: step.at, sockets)
        #expect(failure == nil && (step.answers ? answers() : closes()), "\(step)")
      }
    }

    @Test func settingsAreRepeatedLessAndLessOften() {
      let (host, other) = (HostID(rawValue: 1), HostID(rawValue: 2))
      var repeater = HomeRepeater()
      func due(_ linked: [HostID], _ second: UInt64) -> [HostID] {
        repeater.due(among: linked, at: Nanoseconds.seconds(second))
      }
      #expect((0..<130).filter { !due([host], $0).isEmpty } == [0, 1, 2, 4, 8, 16, 32, 64, 124])
      #expect(due([host, other], 130) == [other] && due([], 131) == [] && due([host], 132) == [host])
    }
  }
}
