import MapShard
import ShardSim
import Testing
import Wire

let shardA = ShardID(rawValue: 0xa1)
let shardB = ShardID(rawValue: 0xb2)

func smallLog() -> LogSettings {
  var settings = LogSettings(store: 77)
  settings.segmentSize = 32 << 10
  settings.batchLimit = 4 << 10
  settings.snapshotEntries = 60
  settings.snapshotBytes = 8 << 10
  return settings
}

@Suite("Log writer")
struct LogWriterTests {
  @Test("a clean start gives back what was durable")
  func cleanRestart() {
    let host = LogHost(seed: 1, smallLog())
    for _ in 0..<20 {
      host.write(shardA)
      host.write(shardB, 3, .lazy)
      host.run(milliseconds: 20)
    }
    host.append(.register(key: 9, [1, 2, 3]))
    host.run(milliseconds: 100)
    #expect(host.waiting.isEmpty)
    host.restart()
    #expect(host.complaints() == [])
    #expect(host.recovered.shards.register[9] == [1, 2, 3])
    #expect(host.recovered.shards.shards[shardA]?.last.sequence == 20)
  }

  @Test("the shards of one turn share a sync")
  func oneSyncPerTurn() {
    let host = LogHost(seed: 2, smallLog())
    host.write(shardA)
    host.run(milliseconds: 100)
    let before = host.writer.counters.batches
    host.endsTurn = false
    host.write(shardA)
    host.endsTurn = true
    host.write(shardB)
    host.run(milliseconds: 100)
    #expect(host.waiting.isEmpty)
    #expect(host.writer.counters.batches == before + 1)
  }

  @Test("what arrives during a write forms the next batch: one sync for many")
  func groupCommit() {
    let host = LogHost(seed: 2, smallLog())
    host.run(milliseconds: 20)
    host.write(shardA)
    host.run(milliseconds: 20)
    let before = host.writer.counters.batches
    for _ in 0..<50 { host.write(shardA) }
    host.run(milliseconds: 50)
    #expect(host.waiting.isEmpty)
    #expect(host.writer.counters.batches - before <= 4)
  }

  @Test("a lazy record waits for 50 ms and no longer; an urgent one takes it along")
  func lazyRecords() {
    let host = LogHost(seed: 3, smallLog())
    host.write(shardA)
    host.run(milliseconds: 30)
    host.write(shardB, 1, .lazy)
    host.run(milliseconds: 45)
    #expect(host.waiting.count == 1)
    host.run(milliseconds: 15)
    #expect(host.waiting.isEmpty)
    host.write(shardB, 1, .lazy)
    host.write(shardA)
    host.run(milliseconds: 10)
    #expect(host.waiting.isEmpty)
  }

  @Test("after a failed sync nothing is durable until the batch has been written again")
  func failedSync() {
    let host = LogHost(seed: 4, smallLog())
    host.write(shardA)
    host.run(milliseconds: 30)
    host.disk.refusesSync = true
    host.write(shardA)
    host.run(milliseconds: 30)
    host.write(shardA)
    host.run(milliseconds: 5_000)
    #expect(host.durableDeeds[shardA] == 1)
    #expect(host.events == [.failed(file: StoreFile.segment(1).name, code: 5), .admission(.failed)])
    host.disk.refusesSync = false
    host.run(milliseconds: 2_000)
    #expect(host.durableDeeds[shardA] == 3 && host.events.dropFirst(2) == [.mended, .admission(.open)])
    host.crash()
    #expect(host.complaints() == [])
  }

  @Test("without descriptors the log goes on in its open segment, and makes up for the rest later")
  func noDescriptors() {
    let host = LogHost(seed: 14, smallLog())
    host.write(shardA)
    host.run(milliseconds: 30)
    host.disk.refusal = { if case .create = $0 { 24 } else { nil } }
    host.write(shardA, 70)
    host.run(milliseconds: 12_000)
    #expect(host.events.count == 1 && host.writer.admission == .open && host.waiting.isEmpty)
    for _ in 0..<100 {
      host.write(shardA, 8)
      host.run(milliseconds: 6)
    }
    #expect(host.writer.admission == .failed && !host.waiting.isEmpty)
    host.disk.refusal = { _ in nil }
    host.run(milliseconds: 7_000)
    #expect(host.writer.admission == .open && host.waiting.isEmpty && host.writer.counters.snapshots > 0)
    #expect(host.events.count { $0 == .mended } == 1)
    host.crash()
    #expect(host.complaints() == [])
  }

  @Test("a log that is too far behind counts as failed, and loses nothing")
  func overflow() {
    var settings = smallLog()
    settings.waitingLimit = 2 << 10
    let host = LogHost(seed: 15, settings)
    for _ in 0..<20 { host.write(shardA, 4) }
    #expect(host.writer.admission == .failed)
    host.run(milliseconds: 1_000)
    #expect(host.writer.admission == .open && host.waiting.isEmpty && host.events.contains(.mended))
  }

  @Test("a full disk is met before a write: what was admitted waits and is kept when space is back")
  func fullDisk() {
    let settings = smallLog()
    let host = LogHost(seed: 5, settings)
    host.givesContents = false
    host.write(shardA)
    host.run(milliseconds: 30)
    host.disk.space = host.disk.taken
    for _ in 0..<200 {
      host.write(shardA, 4)
      host.run(milliseconds: 6)
    }
    #expect(host.writer.admission == .full)
    #expect(!host.waiting.isEmpty)
    let (waiting, told) = (host.waiting.count, host.events.count)
    host.run(milliseconds: 5_000)
    #expect(host.waiting.count == waiting)
    // It tries again and again, and says nothing until that has worked.
    #expect(host.events.count == told)
    host.disk.space = .max
    host.run(milliseconds: 3_000)
    #expect(host.waiting.isEmpty)
    #expect(host.writer.admission == .open)
    host.restart()
    #expect(host.complaints() == [])
  }

  @Test("admission is refused at 90 % of the space given, before anything fails")
  func ninetyPercent() {
    let host = LogHost(seed: 6, smallLog())
    host.write(shardA)
    host.run(milliseconds: 30)
    host.tell(.space(available: 32 << 10))
    #expect(host.writer.admission == .open)
    host.tell(.space(available: 3 << 10))
    #expect(host.writer.admission == .full)
    host.write(shardA)
    host.run(milliseconds: 30)
    #expect(host.waiting.isEmpty)
    host.tell(.space(available: 64 << 10))
    #expect(host.writer.admission == .open)
  }

  @Test("segments go once everything in them is in a snapshot and the window has passed")
  func segmentsAreFreed() {
    var settings = smallLog()
    settings.logWindow = Nanoseconds.seconds(5)
    let host = LogHost(seed: 7, settings)
    for _ in 0..<400 {
      host.write(shardA, 5)
      host.append(.register(key: 1, [UInt8(host.chance.below(256))]))
      host.run(milliseconds: 50)
    }
    #expect(host.writer.counters.segmentsFreed > 3)
    #expect(host.writer.counters.snapshots > 10)
    #expect(host.writer.counters.segmentsShared > 0)
    let logs = host.disk.names.filter { $0.hasPrefix("log-") }
    #expect(logs.count < 9)
    host.restart()
    #expect(host.complaints() == [])
  }

  /// One such copy kept the log of all shards for ever.
  @Test("an installed state, and a log that was cut back to its snapshot, hold no segment though nobody writes to them")
  func idleShards() throws {
    var settings = smallLog()
    settings.logWindow = Nanoseconds.seconds(5)
    settings.snapshotAge = Nanoseconds.seconds(2)
    let host = LogHost(seed: 10, settings)
    var state = LogHost.State()
    state.position = Position(epoch: Epoch(4), sequence: 500, hash: 99)
    host.append(.install(LogHost.content(shardA, state)))
    let cut = ShardID(rawValue: 0xc3)
    host.write(cut, 10)
    host.run(milliseconds: 4_000)
    #expect(host.writer.history(of: shardA).count == 1)
    let position = try #require(host.writer.history(of: cut).last).position
    host.write(cut, 3)
    host.append(.truncate(cut, to: position))
    for _ in 0..<400 {
      host.write(shardB, 5, valueSize: 200)
      host.run(milliseconds: 50)
    }
    #expect(host.writer.counters.segmentsFreed > 3)
    #expect(host.writer.history(of: shardA).count == 1, "it needs no other snapshot")
    #expect(host.writer.history(of: cut).count == 2)
    host.restart()
    #expect(host.complaints() == [])
  }

  @Test("what was written while the clock was ahead goes when it is old by the clock that was set back")
  func clockSetBack() {
    var settings = smallLog()
    settings.logWindow = Nanoseconds.seconds(5)
    let ahead = LogHost(seed: 11, settings, at: 1_000_000)
    for _ in 0..<100 {
      ahead.write(shardA, 5, valueSize: 200)
      ahead.run(milliseconds: 20)
    }
    let host = LogHost(seed: 12, disk: ahead.disk, settings)
    host.accept()
    host.write(shardA)
    host.run(milliseconds: 90_000)
    #expect(host.writer.counters.segmentsFreed > 1)
  }

  @Test("a state that the disk has no room for is told as a full disk, until it is there")
  func noRoomForAState() {
    let host = LogHost(seed: 13, smallLog())
    host.write(shardA)
    host.run(milliseconds: 30)
    host.disk.space = host.disk.taken
    var state = LogHost.State()
    state.position = Position(epoch: Epoch(4), sequence: 500, hash: 99)
    host.append(.install(LogHost.content(shardB, state)))
    host.run(milliseconds: 12_000)
    #expect(host.writer.admission == .full && host.waiting.count == 1)
    host.disk.space = .max
    host.run(milliseconds: 8_000)
    #expect(host.writer.admission == .open && host.waiting.isEmpty)
    let told = host.events.filter { if case .admission = $0 { true } else { false } }
    #expect(told == [.admission(.full), .admission(.open)])
  }

  @Test("an installed content is durable only when its snapshot is whole; tokens keep their order")
  func installedContent() {
    let host = LogHost(seed: 8, smallLog())
    host.write(shardA, 10)
    host.run(milliseconds: 50)
    var state = LogHost.State()
    state.position = Position(epoch: Epoch(4), sequence: 500, hash: 99)
    state.items[[1]] = ShardContent.Item(key: [1], value: [2], entryClass: .critical, sequence: 400)
    host.append(.install(LogHost.content(shardA, state)))
    host.write(shardA, 2, epoch: 4)
    host.write(shardB)
    host.run(milliseconds: 200)
    #expect(host.waiting.isEmpty)
    host.restart()
    #expect(host.complaints() == [])
    #expect(host.recovered.shards.shards[shardA]?.last.sequence == 502)
    #expect(host.recovered.shards.shards[shardA]?.content.items.first?.value == [2])
  }

  @Test("a forgotten shard stays forgotten, and can come back")
  func forgottenShard() {
    let host = LogHost(seed: 9, smallLog())
    for _ in 0..<30 {
      host.write(shardA, 5)
      host.run(milliseconds: 20)
    }
    #expect(host.writer.counters.snapshots > 0)
    host.append(.forget(shardA))
    host.run(milliseconds: 100)
    #expect(!host.disk.names.contains { $0.hasPrefix("snapshot-") })
    host.restart()
    #expect(host.recovered.shards.shards[shardA] == nil)
    host.accept()
    host.write(shardA, 3)
    host.run(milliseconds: 100)
    host.restart()
    #expect(host.complaints() == [])
    #expect(host.recovered.shards.shards[shardA]?.last.sequence == 3)
  }
}
