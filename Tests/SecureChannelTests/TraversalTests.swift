import SecureChannel
import TestTier
import Testing
import Wire

@Suite("Hosts behind NAT") struct TraversalTests {
  /// Hosts 40 ms apart that have greeted the reachable ones, and have had time to learn whether they are reachable.
  private func mesh(reachable: Int, hidden: Int, isSymmetric: Bool = true, seed: UInt64 = 1) throws -> Lab {
    let lab = Lab(seed: seed)
    lab.latency = 20_000_000
    for index in 0..<reachable + hidden {
      let node = try lab.add(endpoint: Endpoint(ipv4: 0xc633_6401 + UInt32(index), port: 7000))
      if index >= reachable { node.router = LabRouter(node.endpoint, isSymmetric: isSymmetric) }
    }
    for one in lab.nodes {
      for other in lab.nodes where other !== one { lab.introduce(other, to: one) }
      for other in lab.nodes.prefix(reachable) where other.index < one.index { lab.send("hello", from: one, to: other) }
    }
    lab.run(seconds: 8)
    return lab
  }

  private func isLinked(_ node: LabNode, _ other: LabNode) -> Bool {
    node.channel.linkRoom(.players, to: other.host) > 0
  }

  private func heard(_ text: String, at node: LabNode) -> Bool { node.gossip.contains([UInt8](text.utf8)) }

  @Test func aHostLearnsWhetherItIsReachable() throws {
    let lab = try mesh(reachable: 5, hidden: 2)
    #expect(lab.nodes.map(\.channel.acceptsConnections) == [true, true, true, true, true, false, false])
    let relays = lab.nodes.suffix(2).map { $0.channel.relays(now: lab.now) }
    #expect(relays[0].count == 3 && relays[0] == relays[1])
    #expect(lab.nodes.allSatisfy { $0.violations == 0 && $0.counted(.droppedPreface) == 0 })
  }

  @Test func aHiddenHostOpensTheConnectionsOfItsPeer() throws {
    let lab = try mesh(reachable: 4, hidden: 1)
    let hidden = lab.nodes[4]
    let peer = try #require(lab.nodes.first { !isLinked($0, hidden) })
    let content = lab.noise(700_000)
    lab.transfer(content, from: peer, to: hidden)
    lab.command(.wantLink(hidden.host, true), peer)
    lab.run(milliseconds: 600)
    #expect(hidden.transfersReceived == [content] && peer.transfersSent == [1])
    #expect(isLinked(peer, hidden) && isLinked(hidden, peer))
    #expect(lab.nodes.allSatisfy { $0.counted(.framesRelayed) == 0 })
  }

  @Test func aStreamArrivesBeforeTheHostKnowsOfItsNAT() throws {
    let lab = try Lab.mesh(2, seed: 2)
    let (peer, hidden) = (lab.nodes[0], lab.nodes[1])
    hidden.router = LabRouter(hidden.endpoint, isSymmetric: false)
    lab.send("hello", from: hidden, to: peer)
    lab.run(milliseconds: 50)
    lab.transfer([1, 2, 3], from: peer, to: hidden)
    lab.run(seconds: 2)
    #expect(hidden.channel.acceptsConnections == nil && hidden.transfersReceived == [[1, 2, 3]])
  }

  @Test(arguments: [true, false], [0, 0.05]) func twoHiddenHostsTalkThroughARelay(isSymmetric: Bool, loss: Double)
    throws
  {
    for seed in 1...tier(quick: 1, full: 4) as ClosedRange<UInt64> {
      let lab = try mesh(reachable: 2, hidden: 2, isSymmetric: isSymmetric, seed: seed)
      let (one, two) = (lab.nodes[2], lab.nodes[3])
      let largest = lab.noise(DatagramSize.frameBody)
      lab.send(largest, from: one, to: two.host)
      lab.run(seconds: 1)
      #expect(two.gossip.last == largest, "seed \(seed)")
      lab.loss = loss
      let content = lab.noise(1_500_000)
      lab.command(.wantLink(two.host, true), one)
      lab.transfer(content, from: two, to: one)
      #expect(
        lab.run(seconds: 8) { two.transfersSent == [1] && isLinked(one, two) && isLinked(two, one) }, "seed \(seed)")
      #expect(one.transfersReceived == [content])
      let frame = lab.noise(900_000)
      lab.command(.linkFrame(.replication, frame, to: two.host), one)
      lab.run(seconds: 120)
      #expect(two.linkFrames.map(\.body) == [frame] && one.linkDowns == 0 && two.linkDowns == 0, "seed \(seed)")
      #expect(one.channel.needsRelay(to: two.host) && !one.channel.needsRelay(to: lab.nodes[0].host))
      #expect(lab.nodes.allSatisfy { $0.violations == 0 })
    }
  }

  @Test func datagramsLeaveTheRelayWhenADirectPathOpens() throws {
    let lab = try mesh(reachable: 1, hidden: 1)
    let (relay, hidden) = (lab.nodes[0], lab.nodes[1])
    let late = try lab.add(endpoint: Endpoint(ipv4: 0xc633_6463, port: 7000))
    for other in [relay, hidden] {
      lab.introduce(other, to: late)
      lab.introduce(late, to: other)
    }
    lab.command(.wantLink(relay.host, true), late)
    lab.run(seconds: 1)
    lab.send("first", from: late, to: hidden)
    lab.run(seconds: 3)
    let relayed = relay.counted(.framesRelayed)
    #expect(heard("first", at: hidden) && relayed > 0)
    // Longer than the router remembers a flow by itself.
    lab.run(seconds: 200)
    lab.send("second", from: late, to: hidden)
    lab.run(milliseconds: 21)
    #expect(heard("second", at: hidden) && relay.counted(.framesRelayed) == relayed)
  }

  @Test(arguments: [true, false]) func anotherRelayTakesOver(vanishes: Bool) throws {
    let lab = try mesh(reachable: 2, hidden: 2)
    let (one, two) = (lab.nodes[2], lab.nodes[3])
    lab.command(.wantLink(two.host, true), one)
    lab.run(seconds: 3)
    let relay = try #require(lab.nodes.prefix(2).max { $0.counted(.framesRelayed) < $1.counted(.framesRelayed) })
    if vanishes { relay.isRunning = false } else { lab.stop(relay) }
    for _ in 0..<(vanishes ? 20 : 8) {
      // As gossip and leases do.
      for (from, to) in [(one, two), (two, one), (one, relay), (two, relay)] { lab.send("probe", from: from, to: to) }
      lab.command(.linkFrame(.register, [0], to: two.host), one)
      lab.run(milliseconds: 500)
    }
    lab.send("after", from: two, to: one)
    lab.command(.linkFrame(.register, [7], to: two.host), one)
    lab.run(milliseconds: 100)
    #expect(heard("after", at: one) && two.linkFrames.last?.body == [7])
  }

  @Test func oneHostHoldsLinksToHundreds() throws {
    let lab = Lab(seed: 3)
    let bridge = try lab.add()
    for _ in 0..<200 {
      let node = try lab.add()
      lab.introduce(bridge, to: node)
      lab.command(.wantLink(bridge.host, true), node)
      lab.run(milliseconds: 20)
    }
    lab.run(seconds: 3)
    #expect(bridge.linkUps == 200 && bridge.linkDowns == 0)
  }
}
