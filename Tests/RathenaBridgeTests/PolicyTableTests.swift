import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Every frame of the catalogue from every class. A new row needs one line in `samples`.
@Suite struct PolicyTableTests {
  enum Right {
    /// About the sender's visitor, but not about another player.
    case own
    /// The same, and only with a GM's word.
    case gm
    /// About no player.
    case anyHost
    case operatorOnly
  }

  struct Sample: Sendable, CustomTestStringConvertible {
    let right: Right
    let make: @Sendable (Person) -> [UInt8]

    init(_ right: Right = .own, _ make: @escaping @Sendable (Person) -> [UInt8]) {
      (self.right, self.make) = (right, make)
    }

    var command: UInt16 { make(.visitor).command }
    /// A request for a guild's storage is a relay message, so the frame is not needed.
    var fate: Rig.Fate { command == Command.askGuildStorage ? .withheld : .passed }
    var testDescription: String { String(command, radix: 16) }
  }

  private static func plain(_ right: Right, _ command: UInt16, size: Int? = nil) -> Sample {
    Sample(right) { _ in Made.frame(command, size: size) }
  }

  /// The person's account, character and things at these offsets, and the name or a chat line at another.
  private static func own(
    _ command: UInt16, size: Int? = nil, account: [Int] = [], character: [Int] = [], things: [Int] = [],
    name: Int? = nil, says: Int? = nil, u16: [Int: UInt16] = [:], u8: [Int: UInt8] = [:], right: Right = .own
  ) -> Sample {
    Sample(right) { person in
      var (fields, text) = ([Int: UInt32](), [Int: String]())
      for offset in account { fields[offset] = person.account }
      for offset in character { fields[offset] = person.character }
      for offset in things { fields[offset] = person.things }
      if let name { text[name] = person.name }
      if let says { text[says] = "\(person.name) : hello" }
      return Made.frame(command, size: size, fields, u16: u16, u8: u8, text: text)
    }
  }

  static let samples: [Sample] = [
    plain(.anyHost, 0x2af8), plain(.anyHost, 0x2afa, size: 4), plain(.anyHost, 0x2afe),
    plain(.anyHost, 0x2aff, size: 6),
    plain(.anyHost, 0x2b08), plain(.anyHost, 0x2b13), plain(.anyHost, 0x2b18), plain(.anyHost, 0x2b1a),
    plain(.anyHost, 0x2b23), plain(.anyHost, 0x3000, size: 20), plain(.anyHost, 0x3002),
    plain(.anyHost, 0x3003, size: 40), plain(.anyHost, 0x3021), plain(.anyHost, 0x3031),
    plain(.anyHost, 0x3040, size: 8), plain(.anyHost, 0x30a0), plain(.anyHost, 0x30a2), plain(.anyHost, 0x30a3),
    plain(.operatorOnly, 0x3010), plain(.operatorOnly, 0x3011, size: 8), plain(.operatorOnly, 0x3026),
    plain(.operatorOnly, 0x3028), plain(.operatorOnly, 0x3038),
    Sample { $0.save() },
    Sample { Made.authRequest($0.key, autotrade: true) },
    Sample { Made.changeServer($0.key, map: "map1", address: Made.door(1)) },
    Sample { Made.frame(0x2b11, [2: $0.character, 6: $0.partner]) },
    Sample { Made.frame(0x3041, [5: 1], u16: [2: UInt16($0.things)], u8: [4: 1]) },
    Sample { Made.frame(0x3056, [2: $0.character + 100, 6: $0.account + 100], u16: [10: UInt16($0.things)]) },
    Sample(.gm) { Made.frame(0x2b0e, [2: $0.account], u16: [30: 2], text: [6: "Otto"]) },
    Sample(.gm) { Made.frame(0x2b28, [2: $0.account], text: [10: "Otto"]) },
    Sample(.gm) { Made.frame(0x2b2a, [2: $0.account], text: [6: "Otto"]) },
    Sample(.gm) { Made.frame(0x3007, [6: $0.account], text: [14: "Otto"]) },
    Sample(.gm) { _ in Made.frame(0x302a) },
    own(0x2afc, account: [2], character: [6]), own(0x2b02, account: [2]), own(0x2b07, character: [6]),
    own(0x2b0a, account: [2], character: [6]), own(0x2b0c, account: [2]), own(0x2b10, character: [2]),
    own(0x2b15, size: 14, account: [4], character: [8]), own(0x2b17, account: [6], character: [2]),
    own(0x2b19, account: [6], character: [2]), own(0x2b1c, size: 14, account: [4], character: [8]),
    own(0x2b2d, character: [2]), own(0x2b2e, size: 9, character: [4]),
    own(0x3001, size: 60, name: 8), own(0x3004, size: 14, account: [4], character: [8]),
    own(0x3005, account: [2], character: [6]), own(0x3006, account: [2], character: [6]),
    own(0x3009, size: 35, name: 11),
    own(0x3018, account: [2], things: [6]), own(0x3019, size: 80, things: [8]),
    own(0x3020, size: 86, account: [30], character: [34], name: 38),
    own(0x3022, size: 64, account: [8], character: [12], things: [4], name: 16), own(0x3023, things: [2]),
    own(0x3024, account: [6], character: [10], things: [2]), own(0x3025, account: [6], character: [10]),
    own(0x3027, size: 40, account: [8], things: [4], says: 12), own(0x3029, things: [2]),
    own(0x3030, size: 112, account: [4, 32], character: [36], name: 68),
    own(0x3032, size: 88, account: [8], character: [12], things: [4], name: 44, u16: [42: 19]),
    own(0x3033, size: 16, things: [4], name: 8), own(0x3034, account: [6], character: [10], things: [2]),
    own(0x3035, account: [6], character: [10]), own(0x3036, things: [2]),
    own(0x3037, size: 40, account: [8], things: [4], says: 12), own(0x3039, size: 12, things: [4], u16: [8: 2]),
    own(0x303a, size: 26, account: [8], character: [12], things: [4], u16: [16: 1]), own(0x303b, size: 48, things: [4]),
    own(0x303c, things: [2]), own(0x303d, things: [2], u8: [18: 1]), own(0x303e, things: [2]),
    own(0x303f, size: 20, things: [4]), own(0x3042, things: [2]),
    own(0x3048, character: [2]), own(0x3049, things: [2]), own(0x304a, character: [2]),
    own(0x304b, character: [2], things: [6]), own(0x304c, character: [2]),
    own(0x304d, size: 1_100, account: [4], character: [12], name: 16), own(0x304e, character: [2]),
    own(0x3050, size: 40, character: [4]), own(0x3051, size: 240, character: [8], name: 12),
    own(0x3052, character: [2]),
    own(0x3053, character: [2]), own(0x3055, size: 40, character: [4], name: 16),
    own(0x3060, character: [2]), own(0x3061, size: 8, character: [4]), own(0x3062, character: [2]),
    own(0x3063, size: 8, character: [4]), own(0x3064, character: [2], name: 16),
    own(0x3070, size: 40, character: [8]), own(0x3071, character: [6]), own(0x3072, things: [2]),
    own(0x3073, size: 40, character: [8], things: [4]), own(0x307c, size: 40, character: [8]),
    own(0x307d, character: [6]), own(0x307e, things: [2]), own(0x307f, size: 40, character: [8], things: [4]),
    own(0x3080, account: [2], character: [6]), own(0x3081, account: [2], character: [6]),
    own(0x3082, size: 80, account: [4], things: [16]), own(0x3083, things: [2]),
    own(0x308a, account: [3], character: [7]), own(0x308b, size: 80, account: [5], character: [9]),
    own(0x3090, size: 80, account: [4], character: [36]), own(0x3091, account: [2]),
    own(0x3092, size: 80, account: [4], character: [36], things: [32]), own(0x3093, things: [2]),
    own(0x30a1, size: 40, account: [8], says: 12),
  ]

  /// The visitor is a GM and a guild master, and has asked for everything that needs a request.
  private func stage(class trustClass: UInt8, ownersClass: UInt8 = 1, for sample: Sample) -> Rig {
    var rig = Rig.trustStage(class: trustClass, ownersClass: ownersClass)
    let visitor = Person.visitor
    rig.login(visitor, group: 99)
    for person in [visitor, .victim] { for frame in [person.party(), person.guild()] { rig.down(frame) } }
    if [0x3022, 0x3030, 0x3032].contains(sample.command) {
      // A member cannot join or found a group, so the groups go to another visitor.
      let inviter = Person(key: Person.other.key, name: Person.other.name, things: visitor.things)
      rig.login(.other)
      for frame in [inviter.party(), inviter.guild()] { rig.down(frame) }
    }
    for frame in visitor.possessions { rig.down(frame) }
    rig.down(Made.frame(0x3834, [2: visitor.things, 6: visitor.account + 100, 10: visitor.character + 100]))
    if sample.command == 0x3019 { rig.handle(.inherit(.guildStorage(visitor.things, Rig.reign(2).shard))) }
    let commands: [(TypedCommand, String)] = [
      (.ban, "1d Otto"), (.banCharacter, "1d Otto"), (.unbanCharacter, "Otto"), (.accountInfo, "Otto"),
      (.partyShareLevel, "5"), (.changeEmail, "a b"),
    ]
    for (command, argument) in commands { rig.report(.command(command, argument: Array(argument.utf8)), of: visitor) }
    for intent in [ClientIntent.characterSelect, .openShop] { rig.report(intent, of: visitor) }
    return rig
  }

  @Test func everyRowHasOneSample() {
    #expect(Self.samples.map(\.command).sorted() == FrameCatalogue.requests.map(\.command))
  }

  @Test(arguments: samples) func classZeroNeedsNoAuthority(sample: Sample) {
    var rig = stage(class: 0, for: sample)
    #expect(rig.send(sample.make(.visitor)) == sample.fate)
    rig = stage(class: 0, for: sample)
    let isFenced = FrameCatalogue.request(sample.command)?.subject.place == .here
    #expect(rig.send(sample.make(.victim)) == (isFenced ? .refused(.notHere) : sample.fate))
  }

  @Test(arguments: samples, [1, 2] as [UInt8]) func volunteersActOnlyForTheirVisitors(sample: Sample, trustClass: UInt8)
  {
    var rig = stage(class: trustClass, ownersClass: 2, for: sample)
    let expected: Rig.Fate =
      switch sample.right {
      case .operatorOnly: .denied(.operatorOnly)
      case .gm where trustClass == 2: .denied(.noGMCommand)
      default: sample.fate
      }
    #expect(rig.settle(sample.make(.visitor)) == expected)
    guard sample.right != .anyHost, sample.make(.victim) != sample.make(.visitor) else { return }
    rig = stage(class: trustClass, ownersClass: 2, for: sample)
    rig.forget()
    let fate = rig.settle(sample.make(.victim))
    #expect(!rig.commandsUp.contains(sample.command))
    // Honest map-servers delete pets that they cannot prove to own.
    #expect(fate != .passed && (fate == .withheld) == (sample.command == 0x3083), "\(fate)")
  }

  @Test func classTwoRunsNoMapServerUnlessTheWorldAllowsIt() {
    var rig = Rig.trustStage(class: 2)
    #expect(rig.multiplexer.server(of: Rig.reign(2).shard) == nil)
    #expect(rig.multiplexer.refusals.entries.map(\.refusal) == [.unauthorised(.trustClass)])
    for sample in Self.samples {
      rig.send(sample.make(.visitor))
      sample.make(.visitor).withUnsafeBytes {
        rig.handle(.leftSave($0, Rig.reign(2), sequence: UInt64(sample.command)))
      }
    }
    #expect(rig.upstream.isEmpty && rig.downstream.isEmpty)
  }
}
