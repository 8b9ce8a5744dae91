import NodeCore
import Testing

@Suite struct ReleaseStampTests {
  private let hash = [UInt8](1...16)

  @Test func aStampHasFixedPlaces() {
    let stamp = ReleaseStamp(version: "1.20.3", commit: "00ab12cd")
    let bytes = stamp.stamping(hash)
    #expect(bytes == [1, 2, 3, 4, 5, 6, 0x76, 0x65, 0x72, 1, 20, 3, 0, 0xab, 0x12, 0xcd])
    #expect(ReleaseStamp(in: bytes) == stamp)
  }

  @Test func equalSettingsAreEqualInAnyBuild() {
    let stamps = [ReleaseStamp(version: "0.2.0", commit: nil), ReleaseStamp(version: "0.3.1", commit: "12345678")]
    #expect(stamps.map { ReleaseStamp(in: $0.stamping(hash)) } == stamps)
    #expect(Set(stamps.map { ReleaseStamp.hash(in: $0.stamping(hash)) }).count == 1)
  }

  @Test func aHashWithoutAStampIsFromTheFirstVersion() {
    #expect(ReleaseStamp(in: hash) == ReleaseStamp(version: "0.1.0", commit: nil))
  }
}
