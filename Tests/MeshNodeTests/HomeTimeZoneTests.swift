import Configuration
import HostSetup
import RathenaTree
import Testing

@Suite struct HomeTimeZoneTests {
  @Test func thePlanShowsWhatARuleMeans() throws {
    let folder = try TemporaryFolder()
    var settings = Settings()
    settings.bridge.timeZone = "UTC+8"
    let zone = try HomeTimeZone(settings, servers: GameServers(root: folder.path))
    #expect(zone.step.hasSuffix("(UTC-08:00)"))
  }
}
