import EventLoop
import Glibc
import RathenaProtocol
import StandIn
import StandInLoop
import Synchronization
import TestTier
import Testing
import Wire

/// The same over real sockets, on one loop.
@Suite("Stand-ins over loopback", .serialized, .hasDeadlines)
struct LoopbackTests {
  /// No test takes longer; what does hangs.
  private static let hangLimit = Nanoseconds.seconds(30)

  /// Runs a body on a thread of its own, with the caller's task suspended.
  private func onThread(_ body: @escaping @Sendable () throws -> Void) async throws {
    try await withTaskExecutorPreference(OwnThread()) { try body() }
  }

  /// Turns until something holds.
  private static func run(_ stage: PartLoop, until condition: @escaping () -> Bool) {
    let end = SystemClock.monotonic + hangLimit
    stage.turnEnd = {
      if condition() { return stage.loop.stop() }
      if SystemClock.monotonic > end {
        Issue.record("it hangs")
        stage.loop.stop()
      }
    }
    stage.loop.run(stage)
    stage.turnEnd = nil
  }

  @Test("char-server, two map-servers and players")
  func together() async throws {
    try await onThread {
      let loop = try Loop(longestWait: Nanoseconds.milliseconds(5))
      let stage = PartLoop(loop: loop)
      var ended = 0
      func note(_ news: PartNews) { if case .ended = news { ended += 1 } }
      let charServer = try stage.start(DirectLinks(to: StockCharServer()), listeningAt: [.loopback(port: 0)], told: note)
      let port = try #require(charServer.listeners.first?.local?.port)
      var mapServers: [PartRunner<StockMapServer>] = []
      for maps in [["prontera"], ["geffen"]] {
        // A port that is free now.
        let probe = try loop.listen(on: .loopback(port: 0), limit: 1, client: Nobody())
        let free = try #require(probe.local?.port)
        probe.close()
        Self.run(stage) { loop.handleCounts[.listener] == 1 + mapServers.count }
        var settings = StockMapServer.Settings()
        settings.maps = maps.compactMap { LinkMapName($0) }
        settings.address = PlayWorld.address(free)
        settings.charServer = PlayWorld.address(port)
        mapServers.append(
          try stage.start(StockMapServer(settings: settings), listeningAt: [.loopback(port: free)], told: note))
      }
      Self.run(stage) { mapServers.allSatisfy(\.part.isOnline) }
      var settings = Players.Settings(charServer: PlayWorld.address(port), account: 2_000_000)
      settings.count = 5
      settings.interval = Nanoseconds.milliseconds(5)
      settings.words = ["@zeny 5", "@warp geffen 10 20"]
      let players = try stage.start(Players(settings: settings), told: note)
      Self.run(stage) { mapServers[1].part.loadedCount == 5 && players.part.playingCount == 5 }
      players.stop()
      Self.run(stage) { mapServers[1].part.playing.isEmpty && ended == 1 }
      for server in mapServers { server.stop() }
      Self.run(stage) { ended == 3 && charServer.part.server.mapServers.isEmpty }
      for character in charServer.part.server.characters.values {
        #expect(character.zeny == 5 && character.place.map.description == "geffen")
      }
      #expect(charServer.part.server.characters.count == 5)
      charServer.stop()
      Self.run(stage) { ended == 4 }
      try loop.close()
    }
  }

  private final class Nobody: ListenerClient {
    func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? { nil }
    func acceptFailed(_ error: UVError, by listener: Listener) {}
  }
}

/// Runs every piece of a task on a new thread.
private final class OwnThread: TaskExecutor {
  private final class Body: Sendable {
    let run: @Sendable () -> Void
    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    let body = Body { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    var thread = pthread_t()
    let result = pthread_create(
      &thread, nil,
      { argument in
        if let argument { Unmanaged<Body>.fromOpaque(argument).takeRetainedValue().run() }
        return nil
      }, Unmanaged.passRetained(body).toOpaque())
    precondition(result == 0, "no thread")
    pthread_detach(thread)
  }
}
