import Configuration
import Testing

/// Numbers and spaces as people type them.
@Suite struct TypedValuesTests {
  /// The same line in a file and as an option.
  private func loaded(_ name: String, _ value: String) -> [LoadedSettings] {
    [
      LayersTests.read(MemoryFiles([("conf/main.conf", "p2p_settings.\(name): \(value)\n")])),
      LayersTests.read(MemoryFiles([("conf/main.conf", "")]), options: ["\(name)=\(value)"]),
    ]
  }

  @Test(arguments: [
    "2.500.000", "2,500,000", "2 500 000", "2\u{a0}500\u{a0}000", "2\u{202f}500\u{202f}000", "2'500'000", "2’500’000",
    "2_500_000", "２５０００００", "๒๕๐๐๐๐๐", "2,500,000.00", "\u{3000}2500000\u{a0}", "2500000\u{200b}",
  ])
  func thousandsAreRead(value: String) {
    #expect(loaded("bridge.log_rows_per_day", value).map(\.settings?.bridge.logRowsPerDay) == [2_500_000, 2_500_000])
  }

  @Test(arguments: ["1,5m", "1,50 m", "1.5\u{a0}min", "１．５ｍ", "90,0", "90 000 ms", "0,025h", "0.025h", "90.0000"])
  func decimalsAreRead(value: String) {
    #expect(loaded("map_settings.failover_timeout", value).map(\.settings?.maps.failoverTimeout.seconds) == [90, 90])
    #expect(TypedText.nanoseconds(value) == 90_000_000_000)
  }

  @Test(arguments: [
    ("network.max_connections", "2.000", "2000 or 2"), ("firewall.hourly_items", "500,000", "500000 or 500"),
    ("map_settings.failover_timeout", "1.500", "1500 or 1.5"), ("map_settings.check_interval", "12,345s", "12.3450"),
    ("host_requirements.min_memory_gb", "８．１９２ MB", "8192 or"), ("firewall.hourly_items", "5,00,000", "not a number"),
    ("firewall.hourly_items", "20 00", "not a number"), ("firewall.hourly_items", "1.000,000.0", "not a number"),
    ("firewall.hourly_items", "5,0", "not a number"),
  ])
  func doubtfulNumbersAreRefused(name: String, value: String, text: String) {
    for result in loaded(name, value) {
      #expect(result.settings == nil && result.messages.errors.map(\.code) == [.notANumber])
      #expect(result.messages.errors.first?.text.contains(text) == true)
    }
    #expect(TypedText.nanoseconds("1.500") == nil)
  }

  @Test(arguments: ["\u{a0}", "\u{3000}", "\u{2003}", "\u{202f}"])
  func otherSpacesSeparateButStayInsideAPath(space: String) {
    let text = """
      p2p_settings:_{
      __node.data_dir:_my_data_// comment
      __supervisor.inter_config：_"_x"_
      __network.port_range_=_7100_–_7200
      __clients.allow:_[_192.0.2.1_,_１92.0.2.2_]
      }_
      """
    let names: [String] = ["p2p_settings", "data_dir", "inter_config", "port_range"]
    let typed = names.reduce(text.replacing("_", with: space)) {
      $0.replacing($1.replacing("_", with: space), with: $1)
    }
    let settings = LayersTests.read(MemoryFiles([("conf/main.conf", typed)])).settings
    #expect(settings?.node.dataDirectory == "my\(space)data")
    #expect(settings?.supervisor.interConfiguration == space + "x")
    #expect(settings?.network.ports.count == 101)
    #expect(settings?.clients.allow == ["192.0.2.1", "192.0.2.2"])
    let peer = BootstrapListTests.line("a", "192.0.2.1:7000", 1).replacing(" ", with: space) + space
    #expect(BootstrapList.read(Array(peer.utf8), name: "list").peers.map(\.port) == [7_000])
  }
}
