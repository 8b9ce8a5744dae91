import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct SaveDifferenceTests {
  @Test func aDifferenceRebuildsTheNewBytes() throws {
    var chance = Chance(seed: 1)
    for _ in 0..<500 {
      let old = (0..<chance.below(80)).map { _ in UInt8(chance.below(3)) }
      let new = (0..<chance.below(80)).map { $0 < old.count && chance.below(4) > 0 ? old[$0] : UInt8(chance.below(3)) }
      let difference = new.withUnsafeBytes { SaveDifference.between(old, $0) }
      #expect(try difference.withUnsafeBytes { try SaveDifference.apply($0, to: old) } == new)
    }
  }

  @Test func theStoredFormatIsStable() {
    let new: [UInt8] = [1, 2, 9, 4, 0, 0, 0, 0, 7]
    #expect(new.withUnsafeBytes { SaveDifference.between([1, 2, 3, 4], $0) } == [9, 2, 1, 9, 5, 1, 7])
  }

  @Test(arguments: ["808004", "04 05 00", "04 03 02 0101", "04 00 02 01"])
  func aDifferenceCannotReachOutsideItsResult(hex: String) {
    #expect(throws: WireError.self) { try [UInt8](hex: hex).withUnsafeBytes { try SaveDifference.apply($0, to: [1]) } }
  }

  @Test func anUpdateNeedsItsBase() {
    var (sender, receiver, latecomer) = (SaveHistory(), SaveHistory(), SaveHistory())
    for value in [5, 6] as [UInt32] {
      let save = Made.save(Made.player(1), value: value)
      let isSent = save.withUnsafeBytes { bytes in
        sender.encode(bytes) { update in
          #expect((try? receiver.decode(update)) == save)
          if value == 6 { #expect((try? latecomer.decode(update)) == nil) }
        }
      }
      #expect(isSent)
    }
  }
}
