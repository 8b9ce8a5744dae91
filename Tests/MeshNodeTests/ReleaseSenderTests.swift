import EventLoop
import GameFiles
import Hashing
import MeshLab
import MeshNode
import Testing
import Wire

@Suite struct ReleaseSenderTests {
  @Test func aHostThatMayNotOwnShardsGetsNoAnswerAndIsNotAwaited() async throws {
    try await onOwnThread {
      let folder = ScratchFolder()
      try SupervisorBench.makeTree(in: folder)
      let bench = try SupervisorBench(folder)
      let (stranger, owner) = (HostID(rawValue: 2), HostID(rawValue: 3))
      var owners: Set<HostID> = [owner]
      let store = ReleaseStore(dataFolder: folder.path, network: NetworkID(rawValue: 1)) { _, _, _ in true }
      let sender = ReleaseSender(bench.loop, store) { owners.contains($0) }
      let address = Digest(ofFile: [1])
      let messages: [FileMessage] = [
        .progress(FileProgress(receives: true)), .wantRelease(number: 1, world: 1, rules: address),
        .wantPieces(number: 2, [FilePiece(address: address, offset: 0, count: 1)]),
      ]
      // Questions are answered in their order.
      var answered: [HostID] = []
      for host in [stranger, owner] {
        for message in messages {
          sender.received(message, from: host, now: 0) { _ in
            answered.append(host)
            bench.wake()
          }
        }
      }
      bench.run { answered.count >= 2 }
      #expect(answered == [owner, owner] && Array(sender.currentReports(now: 0).keys) == [owner])
      owners = []
      #expect(sender.currentReports(now: 0).isEmpty)
      try bench.close()
    }
  }
}
