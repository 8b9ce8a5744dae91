import MeshNode
import Testing

@Suite struct StandbyRoomTests {
  private static let limit: UInt64 = 8 << 30

  private func allowed(_ ratio: Double?, wanted: Int = 64, standing: Int = 0, loading: Int = 0) -> Int {
    StandbyRoom.allowed(
      wanted: wanted, standing: standing, loading: loading, memoryRatio: ratio, limit: StandbyRoomTests.limit)
  }

  @Test func aQuarterOfTheMemoryStaysFree() {
    #expect(allowed(0.25) == 25, "4 GiB for 160 MiB each")
    #expect(allowed(0.25, wanted: 3) == 3)
    #expect(allowed(0.25, loading: 5) == 20, "these have not taken theirs yet")
    #expect(allowed(0.74, standing: 7) == 7 && allowed(0.8, standing: 7) == 7)
    #expect(allowed(0.9, standing: 7) == 6 && allowed(0.9) == 0)
    #expect(allowed(nil, standing: 7) == 0, "unknown")
  }

  @Test func aSmallHostKeepsRoomForItsTemplateAndHomeForADeploy() {
    func allowed(_ template: StandbyRoom.TemplateState, isHome: Bool = false) -> Int {
      StandbyRoom.allowed(
        wanted: 64, standing: 0, loading: 0, memoryRatio: 0.5, limit: 1 << 30, template: template, isHome: isHome)
    }
    #expect([allowed(.ready), allowed(.ready, isHome: true), allowed(.impossible), allowed(.missing)] == [3, 1, 1, 0])
    for (loading, ratio, fits) in [(0, 0.6, true), (1, 0.5, false), (0, 0.65, false), (0, nil, false)] {
      #expect(StandbyRoom.allowsTemplate(loading: loading, memoryRatio: ratio, limit: 1 << 30) == fits)
    }
  }

  @Test func aSuccessorNeedsLessRoomThanAStandby() {
    func fits(_ ratio: Double?, _ template: StandbyRoom.TemplateState) -> Bool {
      StandbyRoom.allowsSuccessor(loading: 0, memoryRatio: ratio, limit: 1 << 30, template: template)
    }
    #expect(fits(0.75, .ready) && !fits(0.85, .ready) && !fits(0.75, .missing) && !fits(nil, .ready))
  }
}
