import Configuration
import Testing

@Suite struct SharedValuesTests {
  private static let timeout = "map_settings.failover_timeout"
  private static let profile = "network.profile"
  private static let minimum = "map_settings.min_replication"
  private static let factor = "map_settings.replication_factor"
  private static let limit = "firewall.hard_zeny"

  private func host(_ own: [String: String] = [:], options: [String] = []) throws -> Settings {
    try #require(load(own.map { "p2p_settings.\($0): \($1)\n" }.joined(), options: options).settings)
  }

  private func full(_ values: [String: String]) -> [String: String] {
    Dictionary(uniqueKeysWithValues: values.map { ("p2p_settings." + $0, $1) })
  }

  private func causes(_ waiting: [WaitingValue]) -> [String: WaitingValue.Cause] {
    Dictionary(uniqueKeysWithValues: waiting.map { (String($0.path.trimmingPrefix("p2p_settings.")), $0.cause) })
  }

  private func fromFile(_ edit: (inout MemoryFiles) -> Void) -> LoadedSettings {
    var files = MemoryFiles()
    edit(&files)
    return SettingsReader.load(nil, from: files)
  }

  @Test(arguments: [
    ([timeout: "5s", profile: "wan"], [timeout]), ([minimum: "3", factor: "2"], [factor]),
    ([minimum: "5", factor: "2"], [minimum]), ([minimum: "5", factor: "1"], [minimum, factor]),
    ([timeout: "5s", profile: "wan", minimum: "3", factor: "2"], [timeout, factor]),
    ([timeout: "10s", profile: "wan", minimum: "5", factor: "5"], []),
  ])
  func theSameClashingValuesWaitOnEveryHost(values: [String: String], held: [String]) throws {
    let shared = full(values.merging([Self.limit: "1000", "map_settings.owners_trust_class": "0"]) { $1 })
    for own in [[:], [Self.profile: "wan", Self.factor: "7"], [Self.timeout: "20s", Self.minimum: "1"]] {
      let settings = try host(own).sharing(shared)
      #expect(causes(settings.waiting) == Dictionary(uniqueKeysWithValues: held.map { ($0, .clash) }), "\(own)")
      #expect(settings.firewall.hardZeny == 1000 && settings.maps.ownersTrustClass == 0)
      for (path, text) in values where !held.contains(path) {
        #expect(Schema.setting(path)?.text(in: settings) == text)
      }
    }
  }

  @Test func aClashWithTheHostsOwnValueHoldsBackOneValue() throws {
    let shared = full([Self.profile: "wan", Self.limit: "1000"])
    let settings = try host([Self.timeout: "5s"]).sharing(shared)
    #expect(causes(settings.waiting) == [Self.profile: .ownClash])
    #expect(settings.network.profile == .lan && settings.firewall.hardZeny == 1000)
    let cured = settings.sharing(shared.merging(full([Self.timeout: "10s"])) { $1 })
    #expect(cured.waiting.isEmpty && cured.network.profile == .wan)
    let unset = cured.sharing([:])
    #expect(unset.maps.failoverTimeout == Span(seconds: 5) && unset.firewall.hardZeny == Settings().firewall.hardZeny)
  }

  @Test func aValueThatCannotBeUsedCostsNoOther() throws {
    let values = [
      Self.limit: "1000", "firewall.of_a_later_release": "1", "supervisor.sandbox": "off", Self.factor: "many",
      "network.encryption": "no", "clients.block_time": "1\nimport: x", "clients.packet_rate": "20; enable: no",
      "bridge.player_groups": "[0]",
    ]
    let settings = try host().sharing(full(values))
    #expect(
      causes(settings.waiting) == [
        "firewall.of_a_later_release": .unknown, "supervisor.sandbox": .unknown, Self.factor: .invalid,
        "network.encryption": .invalid, "clients.block_time": .invalid, "clients.packet_rate": .invalid,
      ])
    #expect(Settings().differences(to: settings).map(\.path) == ["p2p_settings." + Self.limit])
  }

  @Test func anOptionThatKeepsAValueOutIsNamed() throws {
    let shared = full([Self.profile: "wan", Self.limit: "1000", "clients.allow": "[192.0.2.1]"])
    let options = ["\(Self.timeout)=5s", "\(Self.limit)=7", "+clients.allow=192.0.2.2"]
    let settings = try host(options: options).sharing(shared)
    #expect(causes(settings.waiting) == [Self.profile: .option, Self.limit: .option])
    #expect(settings.firewall.hardZeny == 7 && settings.clients.allow.count == 2)
    #expect(try host(options: ["\(Self.limit)=1000"]).sharing(shared).waiting.isEmpty)
  }

  @Test func aRunningNodeNamesWhatNeedsItsRestart() throws {
    var running = try host()
    running.adopt(running.sharing(full([Self.profile: "wan"])))
    running.adopt(running.sharing(full([Self.profile: "wan", Self.limit: "1000"])))
    #expect(causes(running.waiting) == [Self.profile: .restart])
    #expect(running.network.profile == .lan && running.firewall.hardZeny == 1000)
  }

  @Test func aDamagedLineOfTheFileCostsNoOther() throws {
    let text = "// head\np2p_settings.\(Self.factor): \"4\n\u{1}{\np2p_settings.\(Self.limit): 1000\nimport: x\n"
    let loaded = fromFile { $0.set("mesh/data/shared.conf", Array(text.utf8)) }
    let settings = try #require(loaded.settings)
    #expect(settings.firewall.hardZeny == 1000 && settings.sharedValues == full([Self.limit: "1000"]))
    #expect(loaded.origin(of: Self.limit)?.description == "mesh/data/shared.conf:4")
    #expect(loaded.messages.warnings.compactMap(\.place?.line).sorted() == [2, 3, 5])
    #expect(settings.waiting.map(\.cause.isDamage) == [true, true, true])
  }

  @Test func aFileThatCannotBeReadIsNamed() {
    let path = "mesh/data/shared.conf"
    let failing = fromFile { $0.failing[path] = "Input/output error" }
    let unsafe = fromFile { $0.files[path] = MemoryFiles.File(bytes: [], mode: 0o666, inode: 1) }
    let damaged = fromFile { $0.set(path, [0xff, 0xfe, 0x41]) }
    for loaded in [failing, unsafe, damaged] {
      #expect(loaded.settings?.waiting.map(\.cause) == [.unreadable] && loaded.messages.warningCount == 1)
    }
    #expect(fromFile { _ in }.messages.list.isEmpty)
  }

  @Test func aChangeIsJudgedByWhatItMakesWait() throws {
    func result(_ settings: Settings, _ path: String, _ text: String?) -> [String: WaitingValue.Cause] {
      var values = settings.sharedValues
      values["p2p_settings." + path] = text
      return causes(
        settings.waiting(ifSharing: values, insteadOf: settings.sharedValues, changing: "p2p_settings." + path))
    }
    let short = try host().sharing(full([Self.timeout: "5s"]))
    #expect(result(short, Self.profile, "wan") == [Self.timeout: .clash])
    let covered = try host([Self.timeout: "5s"]).sharing(full([Self.timeout: "20s", Self.profile: "wan"]))
    #expect(result(covered, Self.timeout, nil) == [Self.profile: .ownClash])
    // A clash that exists stands in the way of no other change, nor of its cure.
    let clashing = try host().sharing(full([Self.timeout: "5s", Self.profile: "wan"]))
    #expect(result(clashing, Self.limit, "1").isEmpty && result(clashing, Self.timeout, "10s").isEmpty)
    #expect(result(clashing, Self.profile, nil).isEmpty && result(clashing, Self.timeout, nil).isEmpty)
    #expect(result(clashing, Self.timeout, "6s") == [Self.timeout: .clash])
  }

  @Test func anotherHostComesToTheSameResultFromTheRelatedValues() throws {
    let hosts = [
      try host([Self.timeout: "5s", Self.limit: "3"]), try host([Self.minimum: "5", Self.factor: "5"]),
      try host([Self.timeout: "20s"], options: ["\(Self.timeout)=4s", "\(Self.factor)=2"]),
    ]
    for own in hosts {
      let copy = try #require(RelatedValues(of: own.sharing(full([Self.timeout: "60s"]))).settings)
      let values = full([Self.profile: "wan", Self.factor: "4"])
      #expect(!own.sharing(values).waiting.isEmpty && copy.sharing(values).waiting == own.sharing(values).waiting)
    }
  }

  // MARK: The table of rules

  /// The ends of its range, all its words, and what the known rules need.
  private func samples(of setting: Setting) -> [String] {
    let words = setting.allowed.split { " ,`".contains($0) }.map(String.init)
    let texts = (["5s", "7000-7001", "mariadb://127.0.0.1/game"] + words).compactMap {
      try? setting.canonicalText(of: $0)
    }
    // A path can be any word.
    return Array(Set(texts).subtracting([setting.defaultText]).sorted().prefix(setting.isShared ? 5 : 2))
  }

  /// A new rule about a shared setting fails here. It must be added to `Checks.sharedCauses`.
  @Test func everyRuleAboutASharedSettingIsKnown() {
    func codes(_ options: [String]) -> Set<MessageCode> { Set(load("", options: options).messages.errors.map(\.code)) }
    let values = Schema.settings.flatMap { setting in
      samples(of: setting).map { (setting: setting, option: "\(setting.path)=\($0)") }
    }
    let shared = values.filter(\.setting.isShared)
    let caused = Set(shared.flatMap { codes([$0.option]) })
    #expect(caused == [.encryptionOff, .failoverTooShort, .moreMinimumThanCopies])

    // Each sample meets each sample of a shared setting, many at a time. Later options replace earlier ones.
    let usable = Dictionary(grouping: shared.filter { codes([$0.option]).isEmpty }, by: \.setting.path).values
    func mixes(related: Bool) -> [[String]] {
      let lists = usable.filter { $0[0].setting.isRelated == related }
      guard !related else { return lists.joined().map { [$0.option] } }
      return (0..<(lists.map(\.count).max() ?? 0)).map { turn in lists.map { $0[turn % $0.count].option } }
    }
    let (unrelated, related) = (mixes(related: false), mixes(related: true))
    for (setting, option) in values {
      let alone = codes([option])
      for mix in unrelated + (setting.isRelated ? [] : related) {
        #expect(codes(mix + [option]) == alone, "\(option) with \(mix)")
      }
    }
  }

  @Test func volunteersGetBothSettingsOfARule() {
    let related = Schema.settings.filter(\.isRelated)
    #expect(related.map(\.isMeshWide) == [true, true, true, true])
  }

  @Test func everySharedValueAppliesOrIsNamed() throws {
    let own = try host([Self.minimum: "1", Self.factor: "7"])
    for setting in Schema.settings where setting.isShared {
      for text in samples(of: setting) {
        let settings = own.sharing([setting.path: text])
        #expect(settings.waiting.isEmpty == (setting.text(in: settings) == text), "\(setting.path): \(text)")
      }
    }
  }
}
