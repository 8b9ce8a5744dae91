import EventLoop
import Glibc
import MeshLab
import MeshNode
import RathenaMapHost
import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Testing
import Wire

/// A rAthena tree whose map-server can run: built, with a database.
private let realTree = getenv("MESH_RATHENA").map { String(cString: $0) }

extension ShellTests {
  @Suite("A real map-server", .enabled(if: realTree != nil, "MESH_RATHENA names no rAthena tree"))
  struct RealMapServerTests {
    /// A node's end of a char-link: knows who calls, and lets him log in.
    private final class CharLinks: ListenerClient, StreamClient {
      weak var bench: SupervisorBench?
      var bytes: [UInt8] = []
      var server: MapServer?
      var isOpen = false

      func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? {
        isOpen = true
        return self
      }

      func acceptFailed(_ error: UVError, by listener: Listener) { Issue.record("\(error)") }

      func received(_ received: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
        bytes += received
        if let server {
          bench?.supervisor.note(.heard, of: server)
        } else if bytes.count >= 60 {
          server = bench?.identify(Array(bytes.prefix(60)))
          bytes.removeFirst(60)
          guard let server else {
            Issue.record("a stranger")
            return
          }
          bench?.supervisor.note(.linked, of: server)
          // 2af9: welcome.
          stream.write([0xf9, 0x2a, 0])
        }
      }

      func ended(_ stream: EventLoop.Stream) { stream.close() }
      func closed(_ stream: EventLoop.Stream, _ error: UVError?) { isOpen = false }

      /// Of the first 2afa.
      var maps: [String] {
        guard bytes.count >= 4, bytes[0] == 0xfa, bytes[1] == 0x2a else { return [] }
        let length = Int(bytes[2]) | Int(bytes[3]) << 8
        guard bytes.count >= length else { return [] }
        return stride(from: 4, to: length, by: 16).map { offset in
          String(decoding: bytes[offset..<offset + 16].prefix { $0 != 0 }, as: UTF8.self)
        }
      }
    }

    @Test("takes its configuration, calls this node, has its maps and its tables, and ends when asked")
    func life() async throws {
      let root = try #require(realTree)
      try await onOwnThread {
        let folder = ScratchFolder()
        let links = CharLinks()
        let bench = try SupervisorBench(folder, rathena: root, charLinks: links)
        links.bench = bench
        bench.run { bench.trees.count == 1 }
        bench.supervisor.wish([SupervisorBench.wish(maps: ["prontera", "geffen"], isOwner: false)], of: bench.trees[0])
        bench.run { !links.maps.isEmpty || !bench.exited.isEmpty }
        #expect(links.maps == ["prontera", "geffen"])
        #expect(links.server == bench.started.first && bench.supervisor.reports.map(\.state) == [.standby])
        bench.supervisor.wish([], of: nil)
        bench.run { bench.exited.count == 1 && !links.isOpen }
        guard case .exited(_, _, .code(0), stop: .notWished, restart: nil, _)? = bench.events.last else {
          Issue.record("\(bench.events.map(\.sentence))")
          return
        }
        let output = bench.text("map-servers/shard-1/output")
        #expect(output.contains("listening on port '\(bench.started[0].port)'"))
        #expect(!output.contains("SQL: DB error") && !output.contains("Unknown setting"), "\(output.suffix(2_000))")
        try bench.close()
      }
    }
  }
}
