import EventLoop
import Glibc
import MeshLab
import RathenaProtocol
import StandIn
import StandInLoop
import Wire

/// Fake players on one thread of this process, spread evenly over the lab's towns. They play only during a call.
final class Crowd {
  /// What a span of steady play has shown.
  struct Measurement {
    /// Round trips of steps in microseconds, ascending.
    let answerTimes: [UInt32]
    /// CPU time of each watched process.
    let processorSeconds: [Double]

    func milliseconds(atQuantile share: Double) -> Double {
      Double(answerTimes[Int(Double(answerTimes.count - 1) * share)]) / 1_000
    }

    /// Each step is two packets: the request and its answer.
    func microsecondsPerPacket(ofProcess index: Int) -> Double {
      processorSeconds[index] * 1e6 / Double(2 * answerTimes.count)
    }
  }

  static let firstAccount: UInt32 = 2_000_000

  private let count: Int
  private let stage: PartLoop
  private let runner: PartRunner<Players>

  /// The lines of a fake char-server's file of characters.
  static func characters(count: Int) -> String {
    let towns = LabPlay.maps.compactMap { LinkMapName($0) }
    return (0..<count).map { index in
      let account = firstAccount + UInt32(index)
      let player = PlayerKey(account: account, character: GameCharacter.firstCharacter(of: account))
      let place = Place(map: towns[index % towns.count], x: 116, y: 73)
      return GameCharacter(player: player, name: "Player\(account)", place: place).record.line + "\n"
    }.joined()
  }

  /// Returns when all are in the game. Players log in at 200 a second.
  init(count: Int, charServerPort port: UInt16) throws {
    var settings = Players.Settings(
      charServer: LinkAddress(ipv4: 0x7f00_0001, port: port), account: Crowd.firstAccount)
    (settings.count, settings.reportsMoves, settings.interval) = (count, false, Nanoseconds.seconds(1))
    self.count = count
    stage = PartLoop(loop: try Loop())
    runner = try stage.start(Players(settings: settings)) { _ in }
    let runner = runner
    try play(for: 60 + Double(count) / 100) { runner.part.entries >= count }
    guard runner.part.playingCount == count else {
      throw LabError("\(runner.part.playingCount) of \(count) players got in, after \(runner.part.refusals) refusals")
    }
  }

  deinit {
    runner.stop()
    // It reports the connections that it has to close, which here are all.
    try? stage.loop.close()
  }

  /// Logins that had to be repeated.
  var refusals: Int { runner.part.refusals }

  /// Each player steps `rate` times a second. Fails when anybody is disconnected. `begin` runs after the warm-up.
  func measure(rate: Int, seconds: Double, watching processes: [pid_t] = [], begin: () throws -> Void = {}) throws
    -> Measurement
  {
    func processorSeconds() throws -> [Double] { try processes.map { try ProcessCost.ofLiving($0).processorSeconds } }
    func step(for seconds: Double) throws {
      runner.direct { players, now, _ in players.beginMeasurement(interval: 1_000_000_000 / UInt64(rate), now: now) }
      try play(for: seconds)
    }
    try step(for: 1)
    let before = try processorSeconds()
    try begin()
    try step(for: seconds)
    let measurement = Measurement(
      answerTimes: runner.part.answerTimes, processorSeconds: zip(try processorSeconds(), before).map { $0 - $1 })
    guard runner.part.disconnects == 0 else { throw LabError("\(runner.part.disconnects) players were disconnected") }
    // A step without an answer leaves no sample, and would flatter the figures.
    let steps = Double(count * rate) * seconds
    guard Double(measurement.answerTimes.count) >= 0.9 * steps else {
      throw LabError("only \(measurement.answerTimes.count) of \(Int(steps)) steps were answered in time")
    }
    return measurement
  }

  private func play(for seconds: Double, until isDone: @escaping () -> Bool = { false }) throws {
    let (end, loop) = (LabClock.now + seconds, stage.loop)
    stage.turnEnd = { if LabClock.now >= end || BenchInterrupt.came || isDone() { loop.stop() } }
    loop.run(stage)
    stage.turnEnd = nil
    if BenchInterrupt.came { throw LabError("interrupted") }
  }
}

extension ProcessCost {
  static func ofLiving(_ process: pid_t) throws(LabError) -> ProcessCost {
    guard let cost = ProcessCost(of: process) else {
      throw LabError("cannot read the memory of process \(process): it has ended, or only root may look at it")
    }
    return cost
  }
}
