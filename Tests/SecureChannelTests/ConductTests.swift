import SecureChannel
import TestTier
import Testing
import Wire

/// Members that do not keep to the rules.
@Suite struct ConductTests {
  private func violations(_ node: LabNode) -> [Int] {
    node.events.compactMap { if case .violation(_, _, let score) = $0.event { score } else { nil } }
  }

  @Test(arguments: [FrameKind.path, .streamControl, .time]) func theThirdMalformedFrameInAMinuteEndsIt(kind: FrameKind)
    throws
  {
    let lab = try Lab.pair(seed: 1)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    for round in 1...3 {
      lab.send([9, 9, 9], from: two, to: one.host, kind: kind)
      lab.run(seconds: 15)
      #expect(violations(one).count == round)
      #expect(one.channel.hasSession(with: two.host) == (round < 3))
    }
    #expect(one.counted(.malformedFrames) == 3)
    #expect(one.sessionDowns == [.banned])
    let until = one.events.compactMap { if case .banned(two.host, let until) = $0.event { until } else { nil } }
    #expect(until.count == 1)
    #expect(until.allSatisfy { (595...600).contains(($0 - lab.time + 15_000_000_000) / 1_000_000_000) })
    let sent = one.bytesSent
    lab.send("again", from: two, to: one)
    lab.run(seconds: 5)
    #expect(one.bytesSent == sent && one.counted(.droppedBanned) > 0)
  }

  @Test func twoInAMinuteAreForgiven() throws {
    let lab = try Lab.pair(seed: 2)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    for _ in 0..<6 {
      lab.send([9, 9, 9], from: two, to: one.host, kind: .path)
      lab.run(seconds: 400)
      lab.send("fine", from: two, to: one)
      lab.run(seconds: 1)
    }
    #expect(one.sessionDowns.isEmpty)
    #expect(one.counted(.bans) == 0)
  }

  @Test func announcementsAreLimited() throws {
    let lab = try Lab.pair(seed: 3)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    // Well-formed announcements of transfers that never come.
    for step in 0..<1000 {
      let body = written { writer in
        writer.u8(1)
        writer.u8(TransferPurpose.objectBatch.rawValue)
        writer.u16(0)
        writer.u64(UInt64(step))
        writer.u64(7)
        writer.u64(1000)
        writer.zeros(32)
      }
      lab.send(body, from: two, to: one.host, kind: .streamControl)
      lab.run(milliseconds: 10)
    }
    // 10 s, 10 a second, and as many at once.
    #expect(one.counted(.droppedPeerRate) >= 880)
    #expect(violations(one).count >= 8)
    #expect(one.counted(.streamsRefused) >= 10, "two at once")
    lab.run(seconds: 11)
    #expect(one.counted(.streamTimeouts) >= 2)
    lab.transfer([1, 2, 3], from: two, to: one)
    lab.run(seconds: 3)
    #expect(one.transfersReceived == [[1, 2, 3]])
  }

  @Test func aStreamIdIsTakenOnce() throws {
    let lab = try Lab.pair(seed: 4)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    var accepted = 0
    lab.tap = { datagram in
      if datagram.from == one.endpoint, datagram.bytes.count == 64 { accepted += 1 }
      return [datagram]
    }
    func announce() {
      let body = written { writer in
        writer.u8(1)
        writer.u8(TransferPurpose.objectBatch.rawValue)
        writer.u16(0)
        writer.u64(5)
        writer.u64(7)
        writer.u64(10)
        writer.zeros(32)
      }
      lab.send(body, from: two, to: one.host, kind: .streamControl)
      lab.run(milliseconds: 600)
    }
    announce()
    announce()
    #expect(accepted == 2, "an answer may be lost: while it is expected it is answered again")
    lab.run(seconds: 12)
    #expect(one.counted(.streamTimeouts) == 1)
    announce()
    #expect(accepted == 2)
  }

  @Test func deprioritisedHostsGetNoTransfers() throws {
    let lab = try Lab.pair(seed: 5)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    lab.command(.report(two.host, .wrongRole), one)
    lab.transfer([1], from: one, to: two)
    lab.transfer([2], from: two, to: one, id: 2)
    lab.run(seconds: 3)
    #expect(one.transferFailures == [.refused] && two.transferFailures == [.refused])
    lab.run(seconds: 700)
    lab.transfer([1], from: one, to: two)
    lab.run(seconds: 3)
    #expect(two.transfersReceived == [[1]])
  }

  /// 91 challenges fit into a datagram, and whence it seems to come may be forged.
  @Test func aPathChallengeIsAnsweredOnceASecond() throws {
    let lab = try Lab.mesh(2, seed: 7)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    var liar = try Liar(insteadOf: one, to: two, lab)
    liar.say(.path, [], times: 0, from: one.endpoint)
    #expect(two.sessionUps == 1)
    let challenge = written { writer in
      writer.u8(1)
      writer.u64(5)
    }
    let victim = Endpoint(ipv4: 0x7f00_00aa, port: 53)
    for _ in 0..<5 {
      liar.say(.path, challenge, times: 91, from: victim)
      lab.run(seconds: 1)
    }
    let reflected = lab.strays.count { $0.to == victim }
    #expect((5...10).contains(reflected), "an answer a second, and a challenge of ours: \(reflected)")
    #expect(two.counted(.droppedPathBudget) >= 5 * 90)
  }

  @Test func everyFrameOfADatagramCosts() throws {
    let lab = try Lab.mesh(2, seed: 8)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    var liar = try Liar(insteadOf: one, to: two, lab)
    liar.say(.gossip, [], times: 0, from: one.endpoint)
    lab.run(seconds: 1)
    for _ in 0..<50 { liar.say(.gossip, [1], times: 200, from: one.endpoint) }
    #expect((400...500).contains(two.gossip.count), "as many as datagrams at once: \(two.gossip.count)")
    #expect(two.counted(.droppedPeerRate) > 0)
  }

  @Test func scoresOutliveTheSession() throws {
    let lab = try Lab.pair(seed: 6)
    let (one, two) = (lab.nodes[0], lab.nodes[1])
    lab.command(.report(two.host, .badStream), one)
    lab.restart(two)
    lab.send("new life", from: two, to: one)
    lab.run(seconds: 1)
    #expect(one.channel.score(of: two.host, now: lab.now) >= 24)
  }
}

/// A member with a program of its own, which puts into a datagram what it likes.
private struct Liar {
  let lab: Lab
  let target: LabNode
  /// The target's name for the session.
  let index: UInt32
  let key: Secret
  var counter: UInt64 = 0

  /// Takes the place of `node` and asks `target` for a session; the first datagram confirms it.
  init(insteadOf node: LabNode, to target: LabNode, _ lab: Lab) throws {
    lab.stop(node)
    let network = lab.net.network
    let prologue = [UInt8]("mesh/1".utf8) + written { $0.u64(network.id.rawValue) }
    let credentials = NoiseCredentials(
      staticKey: node.identity.exchange, remoteStatic: target.identity.key.exchange, psks: [network.secret])
    let handshake = try prologue.withUnsafeBytes {
      try NoiseHandshake(
        .ikPSK2, role: .initiator, prologue: $0, credentials: credentials, arena: lab.net.arena,
        entropy: lab.net.entropy)
    }
    let payload = written { writer in
      // The label, a TAI64N time; then boot id, version and zeros.
      writer.u64((0x4000_0000_0000_000a + TestNetwork.now).byteSwapped)
      writer.u32(0)
      writer.u64(7)
      writer.u16(1)
      writer.zeros(10)
      writer.append(node.certificate.bytes)
    }
    let greeting = try #require(
      GreetingKeys(of: target.identity.key.exchange, network: network, arena: lab.net.arena))
    let noise = try handshake.write(payload)
    let hello = Liar.head(1, 5, network.tag) + noise + [UInt8](repeating: 0, count: 32)
    lab.keepsTrace = true
    lab.inject(signed(hello, greeting), from: node.endpoint, into: target)
    let response = try #require(lab.trace.last).bytes
    _ = try handshake.read(Array(response[12..<76]))
    self.lab = lab
    self.target = target
    index = word(response, 4)
    key = try handshake.split().initiatorToResponder
  }

  /// One datagram with the same frame so many times.
  mutating func say(_ kind: FrameKind, _ body: [UInt8], times: Int, from endpoint: Endpoint) {
    var bytes = written { writer in
      writer.append(Liar.head(4, index, lab.net.network.tag))
      writer.u64(counter)
      writer.append([FrameKind.time.rawValue, 0, 4, 0, 0, 0, 0, 0])
      for _ in 0..<times {
        writer.u8(kind.rawValue)
        writer.u8(0)
        writer.u16(UInt16(body.count))
        writer.append(body)
      }
      writer.zeros((16 - writer.count % 16) % 16 + ChaChaPoly.tagSize)
    }
    bytes.withUnsafeMutableBytes { buffer in
      ChaChaPoly.seal(
        inPlace: UnsafeMutableRawBufferPointer(rebasing: buffer[16...]), key: key, counter: counter,
        authenticating: UnsafeRawBufferPointer(rebasing: buffer[..<16]))
    }
    counter += 1
    lab.inject(bytes, from: endpoint, into: target)
  }

  private static func head(_ type: UInt8, _ index: UInt32, _ tag: UInt16) -> [UInt8] {
    written { writer in
      writer.u8(type)
      writer.u8(1)
      writer.u16(tag)
      writer.u32(index)
    }
  }
}

/// Everything at once, from a seed.
@Suite(.soak) struct SoakTests {
  #if MESH_SANITIZED
    static let seeds: Range<UInt64> = 0..<4
  #else
    static let seeds: Range<UInt64> = 0..<tier(quick: 4, full: 24)
  #endif

  @Test(arguments: seeds) func nothingIsDoubledAndAllFindEachOtherAgain(seed: UInt64) throws {
    let lab = try Lab.mesh(4, seed: 3000 + seed) { $0.rekeyBytes = 30_000 }
    var chance = Chance(seed: seed)
    lab.latency = 2_000_000
    lab.jitter = 40_000_000
    lab.loss = Double(seed % 4) * 0.1
    lab.doubling = 0.1
    var number: UInt32 = 0
    var transfers: [Int: [UInt64]] = [:]
    var nextAddress: UInt32 = 0x7f00_0200
    for _ in 0..<1500 {
      let node = lab.nodes[chance.below(4)]
      let other = lab.nodes[(node.index + 1 + chance.below(3)) % 4]
      switch chance.below(200) {
      case 0:
        lab.restart(node)
        transfers[node.index] = nil
        node.events.removeAll()
      case 1:
        node.endpoint = Endpoint(ipv4: nextAddress, port: 7000)
        nextAddress += 1
        for one in lab.nodes where one !== node && chance.happens(0.5) {
          lab.command(.locate(node.host, at: node.endpoint), one)
        }
      case 2:
        number += 1
        transfers[node.index, default: []].append(UInt64(number))
        lab.transfer(lab.noise(chance.below(60_000)), from: node, to: other, id: UInt64(number))
      case 3: lab.command(.wantLink(other.host, chance.happens(0.7)), node)
      case 4...8:
        let room = node.channel.linkRoom(.register, to: other.host)
        if room > 10_000 { lab.command(.linkFrame(.register, lab.noise(1 + chance.below(9000)), to: other.host), node) }
        lab.command(.linkCredit(.register, 5000, other.host), node)
      case 9: lab.command(.drop(other.host), node)
      default:
        number += 1
        let body = withUnsafeBytes(of: number) { [UInt8]($0) } + lab.noise(chance.below(1000))
        lab.send(body, from: node, to: other.host)
      }
      lab.run(milliseconds: UInt64(chance.below(200)))
    }
    lab.loss = 0
    lab.jitter = 0
    for node in lab.nodes {
      for other in lab.nodes where other !== node { lab.command(.locate(node.host, at: node.endpoint), other) }
    }
    lab.run(seconds: 12)
    // Whoever lost a session while nobody spoke is found again by speaking.
    for _ in 0..<10 {
      for node in lab.nodes { for other in lab.nodes where other !== node { lab.send("probe", from: node, to: other) } }
      lab.run(seconds: 1)
    }
    let comment: Comment = "seed \(seed)"
    for node in lab.nodes {
      let last = node.deliveries.filter { $0.at > lab.time - 2_000_000_000 }
      #expect(Set(last.map(\.from)).count == 3, comment)
      let numbered = node.gossip.filter { $0.count != 5 }.map { word($0, 0) }
      #expect(Set(numbered).count == numbered.count, "nothing is delivered twice; \(comment)")
      #expect(node.violations == 0 && node.counted(.identityConflicts) == 0, comment)
      let ended = node.events.compactMap { event -> UInt64? in
        switch event.event {
        case .transferSent(let id), .transferFailed(let id, _): id
        default: nil
        }
      }
      #expect(ended.sorted() == (transfers[node.index] ?? []).sorted(), "each transfer ends once; \(comment)")
    }
  }
}
