package import EventLoop
import RathenaProtocol
package import StandIn
package import Wire

/// Runs parts on one event loop: each with sockets of its own.
package final class PartLoop: LoopClient {
  package let loop: Loop
  fileprivate var runners: [any DueTeller] = []
  /// Called at the end of each turn.
  package var turnEnd: (() -> Void)?

  package init(loop: Loop) { self.loop = loop }

  /// Starts a part that listens at these addresses.
  package func start<P: Part>(
    _ part: P, listeningAt endpoints: [Endpoint] = [], told: @escaping (PartNews) -> Void
  ) throws -> PartRunner<P> {
    let runner = PartRunner(part, on: self, number: UInt64(runners.count), told)
    runners.append(runner)
    do {
      for endpoint in endpoints { try runner.listen(at: endpoint) }
    } catch {
      runner.abandon()
      throw error
    }
    runner.schedule()
    return runner
  }

  package func due(_ timer: Timer, at: UInt64, now: Now) {
    guard let index = Int(exactly: timer.subject), runners.indices.contains(index) else { return }
    if timer.kind == Kind.missing { runners[index].tellMissing() } else { runners[index].due(at) }
  }

  /// Of timers.
  fileprivate enum Kind {
    static let due: UInt8 = 0
    static let missing: UInt8 = 1
  }

  package func received(
    _ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now
  ) {}
  package func stalled(by: UInt64, now: Now) {}
  package func turnEnded(now: Now) { turnEnd?() }
}

private protocol DueTeller {
  func due(_ at: UInt64)
  func tellMissing()
}

package struct CannotListen: Error, CustomStringConvertible {
  package let endpoint: Endpoint
  package let error: UVError

  package var description: String { "cannot listen at \(endpoint): \(error)" }
}

/// What the surroundings of a part hear.
package enum PartNews {
  /// Milliseconds since its start.
  case report(FlatObject, at: UInt64)
  case record(FlatObject)
  /// It has ended with this exit code, and all its connections with it.
  case ended(Int32)
}

/// A part and its sockets. The part decides, this only carries.
package final class PartRunner<P: Part>: StreamClient, ListenerClient, DueTeller {
  /// What may wait for a far side that does not read: a good number of logins, each of 190 kB.
  private static var writeLimit: Int { 64 << 20 }
  private static var mostClients: Int { LinkLimits.players }

  package private(set) var part: P
  package private(set) var listeners: [Listener] = []
  private unowned let stage: PartLoop
  private let number: UInt64
  private let began: UInt64
  private let told: (PartNews) -> Void
  private var streams: [ConnectionID: EventLoop.Stream] = [:]
  private var connections: [ObjectIdentifier: ConnectionID] = [:]
  /// Closing ones too.
  private var openStreams = 0
  /// Connections that failed at once: the part hears of it after what it is doing.
  private var missing: [ConnectionID] = []
  private var lastAccepted: UInt64 = 0
  private var scheduled: UInt64 = .max
  private var exitCode: Int32?
  private var hasEnded = false

  fileprivate init(_ part: P, on stage: PartLoop, number: UInt64, _ told: @escaping (PartNews) -> Void) {
    self.part = part
    self.stage = stage
    self.number = number
    self.told = told
    began = stage.loop.now.monotonic
  }

  fileprivate func listen(at endpoint: Endpoint) throws(CannotListen) {
    do throws(UVError) {
      listeners.append(try stage.loop.listen(on: endpoint, limit: PartRunner.mostClients, client: self))
    } catch { throw CannotListen(endpoint: endpoint, error: error) }
  }

  fileprivate func abandon() { for listener in listeners { listener.close() } }

  /// Has the part do something that no input is for.
  package func direct(_ body: (inout P, UInt64, inout PartEffects) -> Void) {
    guard exitCode == nil else { return }
    var effects = PartEffects()
    let now = stage.loop.now.monotonic
    body(&part, now, &effects)
    for step in effects.steps { perform(step, now) }
    schedule()
  }

  package func stop() { handle(.stop) }

  private func handle(_ input: PartInput) {
    direct { part, now, effects in part.handle(input, now: now, into: &effects) }
  }

  // MARK: Time

  fileprivate func schedule() {
    guard exitCode == nil, let deadline = part.deadline, deadline < scheduled else { return }
    scheduled = deadline
    stage.loop.schedule(Deadline(at: deadline, timer: Timer(kind: PartLoop.Kind.due, subject: number)))
  }

  fileprivate func due(_ at: UInt64) {
    // A later one that was overtaken comes too early at worst.
    if at >= scheduled { scheduled = .max }
    handle(.due)
  }

  fileprivate func tellMissing() {
    let missing = missing
    self.missing = []
    for connection in missing { handle(.closed(connection)) }
  }

  // MARK: Steps

  private func perform(_ step: PartStep, _ now: UInt64) {
    // What it has said before its death has gone out, what comes after has not.
    guard exitCode == nil else { return }
    switch step {
    case .send(let connection, let bytes):
      guard let stream = streams[connection] else { return }
      // The far side has not read for too long.
      if stream.write(bytes) == .refused { stream.reset() }
    case .connect(let connection, let address):
      do throws(UVError) {
        let stream = try stage.loop.connect(to: Endpoint(ipv4: address.ipv4, port: address.port), client: self)
        add(stream, as: connection)
      } catch {
        told(.report(FlatObject(["event": "cannot connect", "because": .text("\(error)")]), at: milliseconds(now)))
        missing.append(connection)
        stage.loop.schedule(Deadline(at: now, timer: Timer(kind: PartLoop.Kind.missing, subject: number)))
      }
    case .close(let connection):
      guard let stream = streams.removeValue(forKey: connection) else { return }
      stream.finish()
    case .report(let object): told(.report(object, at: milliseconds(now)))
    case .record(let object): told(.record(object))
    case .end(let code): end(code) { $0.finish() }
    case .die(let code): end(code) { $0.reset() }
    }
  }

  private func milliseconds(_ now: UInt64) -> UInt64 { (now - began) / 1_000_000 }

  private func end(_ code: Int32, _ close: (EventLoop.Stream) -> Void) {
    exitCode = code
    for listener in listeners { listener.close() }
    for stream in streams.values { close(stream) }
    streams = [:]
    endWhenClosed()
  }

  private func endWhenClosed() {
    guard let exitCode, openStreams == 0, !hasEnded else { return }
    hasEnded = true
    told(.ended(exitCode))
  }

  private func add(_ stream: EventLoop.Stream, as connection: ConnectionID) {
    stream.writeLimit = PartRunner.writeLimit
    streams[connection] = stream
    connections[ObjectIdentifier(stream)] = connection
    openStreams += 1
  }

  /// Nil for one that the part has closed.
  private func connection(of stream: EventLoop.Stream) -> ConnectionID? {
    connections[ObjectIdentifier(stream)].flatMap { streams[$0] === stream ? $0 : nil }
  }

  // MARK: Streams

  package func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? {
    guard exitCode == nil else { return nil }
    lastAccepted += 1
    add(stream, as: .accepted(lastAccepted))
    handle(.opened(.accepted(lastAccepted)))
    return self
  }

  package func acceptFailed(_ error: UVError, by listener: Listener) {
    told(.report(FlatObject(["event": "cannot accept", "because": .text("\(error)")]), at: 0))
  }

  package func connected(_ stream: EventLoop.Stream) {
    if let connection = connection(of: stream) { handle(.opened(connection)) }
  }

  package func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    if let connection = connection(of: stream) { handle(.received(connection, bytes)) }
  }

  package func ended(_ stream: EventLoop.Stream) {
    guard let connection = connection(of: stream) else { return stream.close() }
    streams[connection] = nil
    handle(.closed(connection))
    stream.finish()
  }

  package func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    let connection = connection(of: stream)
    connections[ObjectIdentifier(stream)] = nil
    openStreams -= 1
    if let connection {
      streams[connection] = nil
      handle(.closed(connection))
    }
    endWhenClosed()
  }
}
