import SecureChannel
import Testing
import Wire

/// Three linked hosts, 40 ms apart. The path between the last two fails.
struct BrokenPathTests {
  private let lab: Lab
  private let relay: LabNode
  private let one: LabNode
  private let two: LabNode

  init() throws {
    lab = Lab(seed: 1)
    lab.latency = 20_000_000
    for index in 0..<3 { try lab.add(endpoint: Endpoint(ipv4: 0xc633_6401 + UInt32(index), port: 7000)) }
    (relay, one, two) = (lab.nodes[0], lab.nodes[1], lab.nodes[2])
    for (node, other) in [(one, relay), (two, relay), (one, two)] {
      lab.introduce(other, to: node)
      lab.introduce(node, to: other)
      lab.command(.wantLink(other.host, true), node)
    }
    lab.run(seconds: 8)
  }

  private func cut(datagramsFrom senders: [Int], streams: Bool) {
    let (sources, ends) = (senders.map { lab.nodes[$0].endpoint }, Set([one.endpoint, two.endpoint]))
    lab.tap = { sources.contains($0.from) && ends.contains($0.to) ? [] : [$0] }
    lab.streamsCut = streams ? [one.index, two.index] : []
  }

  /// Returns whether the last of the frames that `one` sends each second has arrived.
  private func talk(seconds: Int) -> Bool {
    var arrived = false
    for _ in 0..<seconds {
      let before = two.linkFrames.count
      lab.command(.linkFrame(.register, [1], to: two.host), one)
      lab.run(seconds: 1)
      arrived = two.linkFrames.count > before
      lab.command(.linkCredit(.register, two.linkFrames.count - before, one.host), two)
    }
    return arrived
  }

  @Test(arguments: [[1], [2], [1, 2], []]) func aThirdHostCarriesTheLinkUntilThePathIsBack(senders: [Int]) {
    cut(datagramsFrom: senders, streams: true)
    // Where only TCP fails, the direct routes are tried first.
    #expect(talk(seconds: senders.isEmpty ? 9 : 7))
    #expect(one.channel.pathFault(to: two.host) == .detour(relay.host))
    #expect(two.channel.pathFault(to: one.host) == .detour(relay.host))
    #expect(talk(seconds: 200) && one.linkDowns == 1 && two.linkDowns == 1)
    cut(datagramsFrom: [], streams: false)
    #expect(talk(seconds: 90) && one.linkDowns == 2 && two.linkDowns == 2)
    #expect(one.channel.pathFault(to: two.host) == nil && two.channel.pathFault(to: one.host) == nil)
    #expect(lab.nodes.allSatisfy { $0.violations == 0 })
  }

  @Test(arguments: [[1], [2], [1, 2]]) func aWorkingLinkStaysWhenOnlyDatagramsAreLost(senders: [Int]) {
    cut(datagramsFrom: senders, streams: false)
    for second in 0..<6 {
      lab.send("ping \(second)", from: one, to: two)
      lab.send("pong \(second)", from: two, to: one)
      #expect(talk(seconds: 1))
    }
    #expect(two.gossip.last == Array("ping 5".utf8) && one.gossip.last == Array("pong 5".utf8))
    let faults = [one.channel.pathFault(to: two.host), two.channel.pathFault(to: one.host)]
    #expect(Set(faults).subtracting([nil]) == [.datagramDetour])
    #expect(talk(seconds: 60) && one.linkDowns == 0 && two.linkDowns == 0)
  }

  @Test func aPeerThatIsSlowToReadKeepsItsLink() {
    lab.command(.linkFrame(.register, [1], to: two.host), one)
    lab.run(seconds: 60)
    #expect(one.linkDowns == 0 && one.channel.pathFault(to: two.host) == nil)
  }

  /// It may only have stalled.
  @Test func aPeerThatAnswersNothingKeepsItsLink() {
    two.isRunning = false
    #expect(!talk(seconds: 15))
    #expect(one.linkDowns == 0 && one.channel.pathFault(to: two.host) == .cut)
  }
}
