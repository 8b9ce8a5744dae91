import GameFiles
import Testing
import WorldData

@Suite struct ShardMapsTests {
  @Test func noSourceOfAnInstanceGetsTheIdZero() throws {
    let maps = ShardMaps(
      loaded: ["1@cata", "arena", "geffen", "izlude"], among: [], instanceMaps: [try #require(MapName("arena"))])
    #expect(maps.settings == "delmap: all\nmap: geffen\nmap: arena\nmap: 1@cata\nmap: izlude\n")
  }
}
