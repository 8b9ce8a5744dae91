import Control
import EventLoop
import Glibc
import HomeFailover
import Wire

/// The node's `mesh-home`.
final class HomeProcess: StreamClient {
  private let loop: Loop
  private let hear: (HomeNote) -> Void
  private let failed: (String) -> Void
  private var child: Child?
  /// Earlier processes that are still stopping their database.
  private var ending: [Child] = []
  private var notes: SizedFrames = SizedFrames(limit: HomeOrder.sizeLimit)

  init(_ loop: Loop, hear: @escaping (HomeNote) -> Void, failed: @escaping (String) -> Void) {
    (self.loop, self.hear, self.failed) = (loop, hear, failed)
  }

  var isRunning: Bool { child != nil }

  /// - Parameter words: for `env`.
  func start(_ words: [String]) {
    var plan = ChildPlan("/usr/bin/env", words)
    plan.input = .piped
    // It ends by itself, after a clean stop of the database.
    plan.diesWithParent = false
    do throws(UVError) {
      child = try loop.spawn(plan, pipes: self) { [weak self] child, exit in
        if child === self?.child { self?.fail("mesh-home has ended (\(exit))") }
      }
      child?.input?.writeLimit = 256 << 20
    } catch {
      fail("mesh-home cannot be started: \(error.message)")
    }
  }

  func send(_ order: HomeOrder) {
    if child?.input?.write(SizedFrames.framed(order.bytes)) == .refused { fail("mesh-home does not read") }
  }

  func close() {
    for child in ending + (child.map { [$0] } ?? []) {
      child.input?.close()
      child.close()
    }
    (child, ending) = (nil, [])
  }

  func stop() {
    child?.input?.close()
    ending = ending.filter(\.isOpen) + (child.map { [$0] } ?? [])
    (child, notes) = (nil, SizedFrames(limit: HomeOrder.sizeLimit))
  }

  func fail(_ reason: String) {
    try? child?.kill(signal: SIGKILL)
    child.take()?.input?.close()
    notes = SizedFrames(limit: HomeOrder.sizeLimit)
    failed(reason)
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard stream === child?.input else { return }
    guard let list = try? notes.append(bytes).map({ try HomeNote($0) }) else {
      return fail("mesh-home has sent a malformed message")
    }
    list.forEach(hear)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }
  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}

/// The first byte of a message between the nodes of home hosts.
enum HomeTopic: UInt8 {
  /// A `HomePacket`.
  case packet = 0
  /// Followed by a charter, if the host is to adopt one.
  case survey = 1
  /// A `HomeSurveyReply` as JSON.
  case surveyReply = 2
}
