import RathenaBridge
import RathenaDoor
import RathenaProtocol
import TestTier
import Testing
import Wire

@testable import RathenaTestSupport

/// A player who alternates between styles of play, behind a line with jitter and stalls.
private struct HonestPlayer {
  private var chance: Chance
  /// Arrival times in milliseconds, ascending.
  private(set) var packets: [(at: UInt64, bytes: [UInt8])] = []

  init(seed: UInt64, minutes: UInt64) {
    chance = Chance(seed: seed)
    let end = minutes * 60_000
    var time: UInt64 = 0
    while time < end { time = play(from: time) }
    // The clock drifts, wraps around, and jumps once.
    let (start, jump) = (UInt32.max - 100_000, random(0...end))
    for at in stride(from: 0, to: time, by: 12_000) {
      packets.append((at, GuardRig.tick(start &+ UInt32(at + at / 5_000 + (at > jump ? 600_000 : 0)))))
    }
    packets.sort { $0.at < $1.at }
    var (last, nextStall): (UInt64, UInt64) = (0, random(0...60_000))
    for index in packets.indices {
      if packets[index].at >= nextStall {
        last = max(last, packets[index].at + random(800...8_000))
        nextStall = last + random(10_000...90_000)
      }
      last = max(last, packets[index].at + random(0...12))
      packets[index].at = last
    }
  }

  private mutating func random(_ range: ClosedRange<UInt64>) -> UInt64 { .random(in: range, using: &chance) }

  private mutating func play(from start: UInt64) -> UInt64 {
    let end = start + random(5_000...30_000)
    func every(_ interval: ClosedRange<UInt64>, _ bytes: [UInt8]) {
      var at = start
      while at < end {
        packets.append((at, bytes))
        at += random(interval)
      }
    }
    let name: [UInt8] = [0x68, 0x03, 1, 2, 3, 4]
    switch random(0...5) {
    case 0:  // A war: a held skill key, potions and steps.
      every(33...33, GuardRig.skill)
      every(100...100, [0x39, 0x04] + Array(repeating: 1, count: 6))
      every(120...400, GuardRig.walk)
    case 1:  // A crowded town.
      packets += repeatElement((at: start, bytes: name), count: 150)
      every(100...900, name)
      every(2_000...9_000, GuardRig.chat(Array("Ayla : B> <ITEML>0000A</ITEML> 안녕\t".utf8) + [0, 0x1b]))
    case 2: every(200...200, GuardRig.walk)  // A held mouse button.
    case 3:  // A bag into storage.
      packets += repeatElement((at: start, bytes: [0x64, 0x03, 1, 0, 1, 0, 0, 0] as [UInt8]), count: 100)
    case 4: every(300...3_000, [0x37, 0x04, 1, 2, 3, 4, 7])
    default: break  // Vending.
    }
    return end
  }
}

@Suite("Client checks: honest play")
struct HonestClientTests {
  private func strict(_ rules: inout ClientRules) {
    (rules.onKindRate, rules.onClock, rules.onRegularity) = (.block, .block, .block)
  }

  private func play(players: Int, minutes: UInt64, seed: UInt64, isReadable: Bool) {
    var rig = GuardRig(isReadable: isReadable, strict)
    for account in 0..<players { rig.logIn(2_000_000 + UInt32(account)) }
    let scripts = (0..<players).map { HonestPlayer(seed: seed &* 100 &+ UInt64($0), minutes: minutes).packets }
    // Packets that arrive together are one read.
    let reads = scripts.enumerated().flatMap { player, packets in
      Dictionary(grouping: packets, by: \.at).map { (at: $0.key, player: player, bytes: $0.value.flatMap(\.bytes)) }
    }
    let answer = MapDoorRig.tick(1)
    var time: UInt64 = 0
    for read in reads.sorted(by: { ($0.at, $0.player) < ($1.at, $1.player) }) {
      rig.pass(milliseconds: read.at - time)
      time = read.at
      rig.send(read.bytes, from: read.player)
      rig.serve(answer, to: read.player)
    }
    #expect(rig.outcomes() == [], "seed \(seed)")
    for (client, script) in zip(rig.clients, scripts) {
      let isComplete = client.toServer == script.flatMap(\.bytes)
      #expect(client.isOpen && client.pauses == 0 && isComplete, "seed \(seed)")
    }
  }

  @Test(arguments: [true, false])
  func twentyPlayersBehindOneAddressPassEveryCheck(isReadable: Bool) {
    play(players: 20, minutes: UInt64(tier(quick: 1, full: 10)), seed: 1, isReadable: isReadable)
  }

  @Test func longSessionsPassEveryCheck() {
    for seed in 1...tier(quick: 1, full: 10) {
      play(players: 1, minutes: UInt64(tier(quick: 12, full: 45)), seed: UInt64(seed), isReadable: true)
    }
  }

  @Test func aCafeLogsInRetriesAndChangesDoorsAtOnce() {
    var rig = GuardRig()
    let accounts = (0..<20).map { 2_000_000 + UInt32($0) }
    for account in accounts { rig.logIn(account, to: .char) }
    // The players, their spare connections, and all of them again while the first connections linger.
    for _ in 1...2 {
      for account in accounts { rig.logIn(account) }
      for _ in 1...60 { rig.connect() }
    }
    #expect(rig.clients.allSatisfy { $0.isOpen })
    for index in rig.clients.indices { rig.close(index) }
    // During an outage, each client tries once a second.
    for _ in 1...120 {
      for account in accounts { rig.close(rig.logIn(account, to: .char)) }
      rig.pass(milliseconds: 1_000)
    }
    #expect(rig.outcomes() == [] && rig.charServerConnections == 20 * 121)
  }

  @Test func earlyTicksAndCustomPacketsReachTheMapServer() {
    var rig = GuardRig(strict)
    rig.connect()
    rig.send(MapDoorRig.first)
    let early = Array(repeatElement(MapDoorRig.askTick, count: 18).joined()) + GuardRig.walk
    rig.send(early)
    rig.serve(rig.welcome)
    let custom: [UInt8] = [0xf0, 0x0c, 1, 2, 3]
    rig.send(MapDoorRig.loadEnd + custom)
    #expect(rig.clients[0].toServer == MapDoorRig.first + early + MapDoorRig.loadEnd + custom)
    #expect(rig.outcomes() == ["unknownPacket log"] && rig.clients[0].isOpen)
  }

  @Test(.enabled(if: Capture.isThere, Capture.absence), arguments: [0, 800, 8_000] as [UInt64])
  func recordedPlayPassesEveryCheck(stall: UInt64) throws {
    let records = try Capture().records.filter { $0.relay >= 3 && [.fromClient, .fromServer].contains($0.kind) }
    let sessions = Dictionary(grouping: records) { $0.relay * 256 + $0.connection }.values
    #expect(sessions.count >= 4)
    for session in sessions {
      var rig = GuardRig(ownerClass: 1, strict)
      rig.connect()
      var time: UInt64?
      for record in session {
        // Everything within one stall arrives at once.
        let at = record.microseconds / 1_000 / max(1, stall) * max(1, stall)
        rig.pass(milliseconds: at - (time ?? at))
        time = at
        if record.kind == .fromClient { rig.send(record.bytes) } else { rig.serve(record.bytes) }
      }
      #expect(rig.outcomes() == [] && rig.clients[0].isOpen && rig.clients[0].pauses == 0)
      #expect(rig.ledger.traffic.reduce(0) { $0 + $1.packets } > 0)
    }
  }
}
