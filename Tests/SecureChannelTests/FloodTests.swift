import SecureChannel
import Testing
import Wire

/// HELLOs with a right mac1 and nothing else right: what an expelled host can make without limit.
struct Flood {
  let lab: Lab
  let node: LabNode
  let keys: GreetingKeys

  init(_ lab: Lab, _ node: LabNode) {
    self.lab = lab
    self.node = node
    keys = GreetingKeys(of: node.identity.key.exchange, network: lab.net.network, arena: lab.net.arena)!
  }

  func hello(_ chance: inout Chance, mac2: Bool = false) -> [UInt8] {
    let tag = lab.net.network.tag
    var bytes = (0..<488).map { _ in UInt8(truncatingIfNeeded: chance.next()) }
    bytes.replaceSubrange(0..<4, with: [1, 1, UInt8(truncatingIfNeeded: tag), UInt8(truncatingIfNeeded: tag >> 8)])
    if !mac2 { bytes.replaceSubrange(472..<488, with: [UInt8](repeating: 0, count: 16)) }
    return signed(bytes, keys)
  }

  /// Brings the node under load.
  func strain() {
    var chance = Chance(seed: 5)
    for index in 0..<101 as Range<UInt32> {
      lab.inject(hello(&chance), from: Endpoint(ipv4: 0x0a00_0001 + index << 8, port: 9), into: node)
    }
  }
}

/// The message with the mac1 that it should have.
func signed(_ bytes: [UInt8], _ keys: GreetingKeys) -> [UInt8] {
  var bytes = bytes
  var mac = [UInt8](repeating: 0, count: 16)
  bytes[..<456].withUnsafeBytes { message in mac.withUnsafeMutableBytes { keys.writeMac1(of: message, into: $0) } }
  bytes.replaceSubrange(456..<472, with: mac)
  return bytes
}

@Suite struct FloodTests {
  @Test func theCookieHoldsUnderAValidMac1Flood() throws {
    let lab = try Lab.mesh(4, seed: 20)
    let (target, friend, known) = (lab.nodes[0], lab.nodes[1], lab.nodes[2])
    lab.send("friend", from: friend, to: target)
    lab.run(seconds: 1)
    let flood = Flood(lab, target)
    var chance = Chance(seed: 20)
    // A pool, because making them costs more than refusing them.
    let hellos = (0..<200).map { _ in flood.hello(&chance) }
    var cookiesToFlood = 0
    lab.tap = { datagram in
      if datagram.to.ipv4 >> 24 == 0x0a { cookiesToFlood += 1 }
      return [datagram]
    }
    let seconds = 5
    var arrived = 0
    let work = {
      target.counted(.droppedStaticKey) + target.counted(.droppedHelloPayload) + target.counted(.responsesSent)
    }
    var hardest: UInt64 = 0
    for second in 0..<seconds {
      let before = work()
      for step in 0..<1000 {
        // 10 kpps from a /8, among it every second the same neighbourhood.
        for _ in 0..<10 {
          let source = Endpoint(
            ipv4: 0x0a00_0000 | UInt32(truncatingIfNeeded: chance.next()) & (step % 2 == 0 ? 0xff_ffff : 0xff), port: 99
          )
          lab.inject(hellos[chance.below(hellos.count)], from: source, into: target)
        }
        if step % 100 == 0 {
          lab.send([UInt8(second), UInt8(step / 100)], from: friend, to: target.host)
          arrived += 1
        }
        if second == 1, step == 500 { lab.send("newcomer", from: known, to: target) }
        lab.run(milliseconds: 1)
      }
      if second > 0 { hardest = max(hardest, work() - before) }
    }
    lab.run(seconds: 1)
    let fromFriend = target.deliveries.count { $0.from == friend.host } - 1
    #expect(fromFriend == arrived, "sessions do not notice a flood")
    #expect(target.deliveries.contains { $0.from == known.host }, "a new handshake completes")
    #expect(hardest <= 500, "handshake work per second")
    #expect(target.counted(.cookiesSent) <= 2000 * UInt64(seconds + 1))
    #expect(cookiesToFlood <= 1756 * (seconds + 1), "a part is kept for known neighbourhoods")
    #expect(target.counted(.droppedCookieBudget) > 10_000)
    #expect(target.violations == 0)
  }

  /// Proven sources are held to 20/s each, and all together to the budget of the node.
  @Test func provenSourcesAreLimitedToo() throws {
    let lab = try Lab.mesh(1, seed: 21)
    let target = lab.nodes[0]
    let flood = Flood(lab, target)
    var chance = Chance(seed: 21)
    for round in 0..<40 {
      for _ in 0..<100 {
        lab.inject(flood.hello(&chance), from: Endpoint(ipv4: 0x7f00_0002, port: UInt16(1000 + round)), into: target)
      }
      lab.run(milliseconds: 25)
    }
    // Before it is known to be under load, the budget of the node is the limit.
    #expect(target.counted(.droppedStaticKey) <= 64 + 500)
    #expect(target.counted(.cookiesSent) <= 50 * 2 + 1, "50 cookies a second for one neighbourhood")
  }

  @Test func workForHandshakesHasABudget() throws {
    let lab = Lab(seed: 25)
    let target = try lab.add {
      $0.handshakesPerSecond = 5
      $0.handshakeBurst = 5
    }
    let flood = Flood(lab, target)
    var chance = Chance(seed: 25)
    // Too few to be load.
    for index in 0..<50 as Range<UInt32> {
      lab.inject(flood.hello(&chance), from: Endpoint(ipv4: 0x7f00_0100 + index, port: 9), into: target)
      lab.run(milliseconds: 20)
    }
    #expect((5...10).contains(target.counted(.droppedStaticKey)))
    #expect(target.counted(.droppedWorkBudget) >= 40)
    #expect(target.counted(.cookiesSent) == 0)
  }

  @Test func forgedDataAtALiveIndexCostsNothing() throws {
    let lab = try Lab.mesh(2, seed: 22)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    lab.keepsTrace = true
    lab.send("up", from: one, to: two)
    lab.run(seconds: 1)
    let index = try #require(lab.trace.first { $0.type == 4 && $0.to == two.endpoint }).bytes[0..<8]
    lab.keepsTrace = false
    var chance = Chance(seed: 22)
    let forged = (0..<64).map { _ in
      Array(index) + (0..<88).map { _ in UInt8(truncatingIfNeeded: chance.next() & 0x3f) }
    }
    for step in 0..<200 {
      for _ in 0..<100 { lab.inject(forged[chance.below(64)], from: one.endpoint, into: two) }
      lab.send([UInt8(step)], from: one, to: two.host)
      lab.run(milliseconds: 10)
    }
    #expect(two.gossip.count == 201)
    #expect(two.counted(.droppedForged) + two.counted(.droppedExpired) == 20_000)
    #expect(two.violations == 0 && two.sessionDowns.isEmpty)
  }

  @Test func onePeerBeyondItsBudgetIsCutAndOthersAreNot() throws {
    let lab = try Lab.mesh(3, seed: 23)
    let (target, greedy, honest) = (lab.nodes[0], lab.nodes[1], lab.nodes[2])
    lab.send("up", from: greedy, to: target)
    lab.send("up", from: honest, to: target)
    lab.run(seconds: 1)
    for step in 0..<1000 {
      for _ in 0..<20 { lab.send([1], from: greedy, to: target.host) }
      if step % 10 == 0 { lab.send([2], from: honest, to: target.host) }
      lab.run(milliseconds: 1)
    }
    lab.run(seconds: 1)
    #expect(target.deliveries.count { $0.from == honest.host } == 101)
    #expect(target.deliveries.count { $0.from == greedy.host } <= 2000 + 500 + 1)
    #expect(target.counted(.droppedPeerRate) > 5000)
    #expect(target.count { if case .violation(greedy.host, .overRate, _) = $0 { true } else { false } } > 20)
  }

  @Test func atMost128SessionsAreUnconfirmed() throws {
    let lab = Lab(seed: 24)
    let target = try lab.add {
      $0.handshakesPerSecond = 5000; $0.handshakeBurst = 5000
    }
    var responses = 0
    lab.tap = { datagram in
      if datagram.type == 2 { responses += 1 }
      // Nobody ever gets the RESPONSE.
      return datagram.type == 2 ? [] : [datagram]
    }
    for _ in 0..<200 {
      let node = try lab.add()
      lab.introduce(target, to: node)
      lab.send("knock", from: node, to: target)
      lab.run(milliseconds: 20)
      lab.stop(node)
    }
    #expect(responses == 128)
    #expect(target.channel.sessionCount == 128 && target.channel.confirmedSessionCount == 0)
    #expect(target.counted(.droppedUnconfirmedLimit) == 72)
    lab.run(seconds: 7)
    #expect(target.channel.sessionCount == 0)
    #expect(target.sessionUps == 0)
  }
}
