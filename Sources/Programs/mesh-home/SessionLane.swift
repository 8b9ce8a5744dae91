import Database
import EventLoop
import HomeHost

/// Runs blocking statements one after another, on one connection to this host's database.
final class SessionLane {
  /// Only the lane's jobs touch it.
  private final class Slot: @unchecked Sendable {
    var session: ReplicaSession?
  }

  private let lane: Lane
  private let server: ReplicaServer
  private let answerSeconds: UInt32
  private let slot: Slot = Slot()

  init(_ around: Surroundings, answerSeconds: UInt32) {
    (lane, server, self.answerSeconds) = (around.loop.lane(waiting: .max), around.site.server, answerSeconds)
  }

  func run<Value: Sendable>(
    _ job: @escaping @Sendable (ReplicaSession) throws(DatabaseFailure) -> Value,
    then done: @escaping (Result<Value, DatabaseFailure>) -> Void
  ) {
    let work: @Sendable () throws(DatabaseFailure) -> Value = {
      [slot, server, answerSeconds] () throws(DatabaseFailure) in
      if let session = slot.session { return try job(session) }
      let session = try ReplicaSession(server, answerSeconds: answerSeconds)
      slot.session = session
      return try job(session)
    }
    lane.run({ Result(catching: work) }) { $0.map(done) }
  }

  func disconnect() { lane.run({ [slot] in slot.session.take()?.connection.close() }) { _ in } }
}
