import Configuration
import Testing

@Suite struct BridgeListTests {
  @Test func readsRulesAndSkipsARemovedSetting() throws {
    let loaded = load(
      #"p2p_settings.bridge { custom_frames: [0x30B0, "0x30b1  Account 4", "0x30b2 character 2"]; player_groups: 7 }"#)
    let bridge = try #require(loaded.settings, "\(loaded.messages.description)").bridge
    let rules = bridge.customFrames.compactMap(CustomFrameRule.init)
    #expect(rules.map(\.command) == [0x30b0, 0x30b1, 0x30b2])
    #expect(rules.map(\.account) == [nil, 4, nil])
    #expect(rules.map(\.character) == [nil, nil, 2])
  }

  @Test(arguments: ["30b0", "0x", "0x130b0", "0x+30b", "0x30b0 account", "0x30b0 account 1", "0x30b0 guild 4"])
  func namesAMalformedRule(text: String) {
    let loaded = load("p2p_settings.bridge.custom_frames: [0x30b5, \"\(text)\"]")
    #expect(loaded.settings == nil)
    #expect(loaded.messages.description.contains("`\(text)` is not a frame rule"))
  }
}
