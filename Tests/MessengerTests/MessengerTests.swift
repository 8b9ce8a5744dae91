import Messenger
import TestTier
import Testing
import Wire

struct MessengerTests {
  private let network = Network()

  @Test(arguments: 1...UInt64(tier(quick: 20, full: 300)))
  func callsAndValuesOutlastFaults(seed: UInt64) throws {
    let network = Network(hosts: 4, seed: seed)
    network.faultRate = 0.25
    var calls: [[CallID: Int]] = Array(repeating: [:], count: 4)
    var reports: [Int: Int] = [:]
    for step in 1...120 {
      let host = network.chance.below(4)
      switch network.chance.below(20) {
      case 0:
        network.restart(host)
        (calls[host], reports[host]) = ([:], nil)
      case 1: network.bridge = network.chance.happens(0.3) ? nil : host
      case 2..<8:
        let before = network.latest(Report.self, at: host).first { $0.host == Network.id(host) }
        #expect(before?.value.number == reports[host], "seed \(seed)")
        network.at(host) { $0.publish([(Report(number: step), [.bridge, .host($1.host)])], in: $1) }
        reports[host] = step
      default: calls[host][network.at(host) { $0.call(Order(id: step), to: .bridge, in: $1) }] = step
      }
      network.pass(seconds: 1)
    }
    (network.faultRate, network.bridge) = (0, network.bridge ?? 0)
    network.pass(seconds: 31)

    #expect(Set(network.handled).count == network.handled.count, "seed \(seed): a node has handled a call twice")
    let seen = network.latest(Report.self, at: try #require(network.bridge))
    for host in 0..<4 {
      let answers = try network.endings[host].map { try $0.result.get().answer(to: Order.self) }
      #expect(answers == calls[host].values.sorted().map { -$0 }, "seed \(seed)")
      #expect(network.endings[host].map { calls[host][$0.id] } == answers.map { -$0 }, "seed \(seed)")
      guard let number = reports[host] else { continue }
      #expect(seen.first { $0.host == Network.id(host) }?.value.number == number, "seed \(seed)")
    }
  }

  @Test(arguments: 1...UInt64(tier(quick: 10, full: 100)))
  func aFetchGoesOnAtTheNextHost(seed: UInt64) throws {
    let network = Network(hosts: 4, seed: seed)
    let file = (0..<95).map { _ in UInt8(truncatingIfNeeded: network.chance.next()) }
    (network.files, network.faultRate) = ([2: file, 3: file], 0.05)
    var (fetched, sources) = ([UInt8](), [HostID]())
    while fetched.count < file.count {
      if fetched.count == 50 { network.silent = [2] }
      network.at(0) { $0.fetch(Piece(offset: fetched.count), from: [1, 2, 3].map(Network.id), in: $1) }
      for _ in 0..<200 where network.endings[0].count == sources.count { network.pass(seconds: 1) }
      try #require(network.endings[0].count == sources.count + 1, "seed \(seed)")
      let piece = try network.endings[0][sources.count].result.get()
      fetched += piece.bytes
      sources.append(piece.host)
    }
    #expect(fetched == file && sources.first == Network.id(2) && sources.last == Network.id(3), "seed \(seed)")
  }

  @Test func aFailedFetchHasEachHostsCause() {
    network.silent = [2]
    network.at(0) { $0.fetch(Piece(offset: 0), from: [1, 2].map(Network.id), in: $1) }
    network.pass(seconds: 59)
    #expect(network.endings[0].isEmpty)
    network.pass(seconds: 1)
    network.at(0) { $0.fetch(Piece(offset: 0), from: [], in: $1) }
    #expect(network.causes(at: 0) == [[.refused("no such file"), .noAnswer], [.noHost]])
  }

  @Test func repeatsSlowDownUntilALinkBegins() {
    network.silent = [0]
    network.at(1) { $0.call(Order(id: 1), to: .bridge, in: $1) }
    network.pass(seconds: 100)
    // At 0, 5, 15, 35, 65 and 95 s.
    #expect(network.sentCount == 6)
    network.silent = []
    network.restart(0)
    network.pass(seconds: 1)
    #expect(network.causes(at: 1) == [[]])
  }

  @Test func aPostponedCallIsHandledAgainUntilItsDeadline() {
    network.postpones = true
    network.at(1) { $0.call(Order(id: 1), to: .bridge, in: $1) }
    network.at(1) { $0.call(Inquiry(), to: .host(Network.id(2)), in: $1) }
    network.pass(seconds: 20)
    network.postpones = false
    network.pass(seconds: 15)
    #expect(network.causes(at: 1) == [[.noAnswer], []] && network.handled.count == 1)
  }

  @Test func onlyTheAskedHostCanAnswer() throws {
    network.files[1] = [7]
    network.at(0) { $0.fetch(Piece(offset: 0), from: [Network.id(1)], in: $1) }
    let question = network.packets.removeLast()
    network.at(1) { $0.receive(question.bytes, from: Network.id(0), by: question.route, in: $1) }
    let answer = try #require(network.packets.first)
    network.at(0) { $0.receive(answer.bytes, from: Network.id(2), by: answer.route, in: $1) }
    network.at(0) { $0.receive(answer.bytes, from: Network.id(1), by: .toBridge, in: $1) }
    #expect(network.endings[0].isEmpty)
    network.deliver()
    #expect(try network.endings[0].map { try $0.result.get().bytes } == [[7]])
  }

  @Test func aMessageOnAnotherRouteIsDropped() {
    network.bridge = 1
    network.at(1) { $0.publish([(Notice(number: 1), [.host(Network.id(0))])], in: $1) }
    network.at(1) { $0.fetch(Piece(offset: 0), from: [Network.id(0)], in: $1) }
    (network.bridge, network.files[0]) = (0, [7])
    network.packets = network.packets.map { Network.Packet(bytes: $0.bytes, route: .toBridge, from: 1, to: 0) }
    network.pass(seconds: 0)
    #expect(network.drops == [.wrongRoute, .wrongRoute])
    #expect(network.latest(Notice.self, at: 0).isEmpty && network.endings[1].isEmpty)
  }

  @Test func callsBeyondTheLimitsFailAtOnce() {
    network.bridge = nil
    let long = Order(id: 0, text: String(repeating: "a", count: Order.sizeLimit))
    network.at(1) { $0.call(long, to: .bridge, in: $1) }
    for id in 0...MessengerCore.callLimit { network.at(1) { $0.call(Order(id: id), to: .bridge, in: $1) } }
    #expect(network.causes(at: 1) == [[.notEncodable], [.tooManyCalls]])
  }

  @Test func aHostCannotFloodTheBridge() {
    for number in 1...70 { network.at(1) { $0.publish([(Report(number: number), [.bridge])], in: $1) } }
    network.at(2) { $0.publish([(Report(number: 1), [.bridge])], in: $1) }
    network.deliver()
    #expect(network.latest(Report.self, at: 0).map(\.value.number) == [64, 1])
    #expect(network.drops == [.tooFrequent, .tooFrequent, .tooFrequent])
    network.pass(seconds: 30)
    #expect(network.latest(Report.self, at: 0).map(\.value.number) == [70, 1])
  }

  @Test func bothEndsLimitTheKeys() {
    func publish(_ keys: ClosedRange<UInt64>) {
      for key in keys { network.at(1) { $0.publish([(Report(key: key, number: 0), [.bridge])], in: $1) } }
      network.pass(seconds: 1)
    }
    publish(0...64)
    #expect(network.sentCount == MessengerCore.keyLimit)
    network.restart(1)
    publish(100...100)
    #expect(network.drops == [.tooManyKeys, .tooManyKeys])
    #expect(network.latest(Report.self, at: 0).map(\.value.key) == Array(0..<64))
  }

  @Test func aValueExpiresEverywhereAtItsTime() {
    network.at(1) { $0.publish([(Report(number: 1, seconds: 50), [.bridge])], in: $1) }
    network.pass(seconds: 10)
    network.at(1) { $0.publish([(Report(number: 2, seconds: 50), [.bridge])], in: $1) }
    network.pass(seconds: 20)
    network.bridge = 2
    network.pass(seconds: 29)
    #expect([0, 2].map { network.latest(Report.self, at: $0).map(\.since) } == [[0], [31]])
    network.pass(seconds: 1)
    #expect([0, 2].allSatisfy { network.latest(Report.self, at: $0).isEmpty })
  }

  @Test func aDelayedValueDoesNotReplaceANewerOne() {
    for number in 1...2 { network.at(1) { $0.publish([(Report(number: number), [.bridge])], in: $1) } }
    network.packets.reverse()
    network.deliver()
    #expect(network.latest(Report.self, at: 0).map(\.value.number) == [2])
  }

  @Test func aNewBridgeReplacesTheOldOnesValue() {
    for bridge in 0...1 {
      network.bridge = bridge
      network.at(bridge) { $0.publish([(Notice(number: bridge), [.host(Network.id(2))])], in: $1) }
      network.pass(seconds: 1)
    }
    network.bridge = 0
    network.pass(seconds: 60)
    #expect(network.latest(Notice.self, at: 2).map(\.host) == [Network.id(1)])
  }

  @Test func aHostThatHasLeftTheAudienceGetsNoRepeats() {
    network.at(0) { $0.publish([(Notice(number: 1), [.host(Network.id(1))])], in: $1) }
    network.at(0) { $0.publish([(Notice(number: 2), [.host(Network.id(2))])], in: $1) }
    network.restart(1)
    network.pass(seconds: 60)
    #expect([1, 2].map { network.latest(Notice.self, at: $0).map(\.value.number) } == [[], [2]])
  }

  @Test func messagesCanGainFields() {
    struct Later: Publication {
      static let subject = MessageSubject.census
      static let route = Route.fromBridge
      let number: Int
      let added: String?
      var life: Duration { .seconds(100) }
    }
    network.messengers[1] = MessengerCore(run: 1)
    network.messengers[1].accept(Later.self)
    network.at(0) { $0.publish([(Notice(number: 1), [.host(Network.id(1))])], in: $1) }
    network.deliver()
    network.bridge = 1
    network.at(1) { $0.publish([(Later(number: 2, added: "a"), [.host(Network.id(0))])], in: $1) }
    network.at(0) { $0.call(Order(id: 1), to: .bridge, in: $1) }
    network.deliver()
    #expect(network.latest(Later.self, at: 1).map(\.value.number) == [1])
    #expect(network.latest(Notice.self, at: 0).map(\.value.number) == [2])
    #expect(network.causes(at: 0) == [[.refused("its release does not know this call")]])
  }
}
