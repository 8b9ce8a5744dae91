import EventLoop
import MeshLab
import MeshNode
import RathenaTree
import Testing
import Wire

extension ShellTests {
  @Suite struct RefusedSavesTests {
    /// Ends the loop when no file is being read or written.
    private final class Client: LoopClient {
      let loop: Loop
      let lane: Lane

      init(_ loop: Loop) { (self.loop, lane) = (loop, loop.lane(atOnce: 1, waiting: 1)) }

      func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}
      func stalled(by: UInt64, now: Now) {}
      func due(_ timer: Wire.Timer, at: UInt64, now: Now) {}
      func turnEnded(now: Now) { if lane.running == 0 { loop.stop() } }
    }

    @Test(arguments: [true, false]) func aRecordFromBeforeARestartIsWithdrawn(isDuringStart: Bool) async throws {
      try await onOwnThread {
        let (folder, loop) = (try TemporaryFolder(), try Loop())
        let paths = ["", ".1"].map { folder.path + "/refused-saves.log" + $0 }
        let others = Array("{\"request\":\"mail 12\"}\n{\"command\":\"2b01\"}\ntorn {\n".utf8)
        for path in paths { try Files.replace(path, with: "{\"request\":\"mail 1\"}\n".utf8 + others) }
        let client = Client(loop)
        let journal = RefusedSaves(client.lane, folder: folder.path)
        if !isDuringStart { loop.run(client) }
        journal.withdraw("mail 1")
        loop.run(client)
        try loop.close()
        for path in paths { #expect(try Files.read(path, atMost: 1_000) == others) }
        withExtendedLifetime((folder, journal)) {}
      }
    }
  }
}
