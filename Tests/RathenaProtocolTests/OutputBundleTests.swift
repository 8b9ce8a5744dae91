import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct OutputBundleTests {
  private struct Link {
    var encoder = BundleEncoder()
    var decoder = BundleDecoder()
    var queue = WaitingOutput()

    /// Returns the bytes on the link.
    mutating func carry(_ output: [UInt8]) throws -> Int {
      let table = try #require(FrameTable.client(date: 2021_11_03))
      output.withUnsafeBytes { encoder.add($0, to: &queue, table: table) }
      return drain(expecting: output)
    }

    mutating func drain(expecting output: [UInt8]) -> Int {
      var (received, size) = ([UInt8](), 0)
      while queue.count > 0 {
        let bundle = written(1 + OutputBundle.encodedSectionLimit) { writer in
          writer.u8(OutputBundle.kind)
          encoder.writeSection(from: &queue, of: 7, into: &writer)
        }
        size += bundle.count
        let isSound = bundle.withUnsafeBytes { decoder.expand($0) { received += $1 } }
        #expect(isSound)
      }
      #expect(received == output)
      return size
    }
  }

  @Test func aPublicPacketCrossesOnceAndChatEveryTime() throws {
    var link = Link()
    let chat = [UInt8](hex: "8d00 0c00 01000000 68692100")
    let sizes = try [Made.walk(1), Made.walk(1), chat, chat].map { try link.carry($0) }
    #expect(sizes == [11 + 3 + 114, 11 + 2, 11 + 2 + 12, 11 + 2 + 12])
  }

  @Test func sharingResumesBehindALongOrSplitPacket() throws {
    var link = Link()
    let list = [UInt8](hex: "390b 0080") + [UInt8](repeating: 0xfd, count: 0x8000 - 4)
    _ = try link.carry(Made.walk(1) + list.prefix(30_000))
    #expect(try link.carry(list.dropFirst(30_000) + Made.walk(1)) == 11 + 2 + 2_768 + 2)
  }

  @Test func theOldestSlotsAreReused() throws {
    var link = Link()
    _ = try link.carry((0..<5_000).flatMap(Made.walk))
    let sizes = try [4_999, 903, 903].map { try link.carry(Made.walk($0)) }
    #expect(sizes == [13, 128, 13])
  }

  @Test func aPacketWaitsWhileManyOthersPass() throws {
    var (link, waiting) = (Link(), WaitingOutput())
    let table = try #require(FrameTable.client(date: 2021_11_03))
    Made.walk(1).withUnsafeBytes { link.encoder.add($0, to: &waiting, table: table) }
    for start in stride(from: 0, to: 60_000, by: 1_000) {
      _ = try link.carry((start..<start + 1_000).flatMap(Made.walk))
    }
    link.queue = waiting
    #expect(link.drain(expecting: Made.walk(1)) == 128)
  }

  @Test func outputStaysWholeBeyondThePoolsLimit() throws {
    var link = Link()
    let departures = written(7 * 270_000) { writer in
      for unit in 0..<UInt32(270_000) {
        writer.u16(0x0080)
        writer.u32(unit)
        writer.u8(0)
      }
    }
    _ = try link.carry(departures)
    #expect(try [1, 1].map { try link.carry(Made.walk($0)) } == [128, 13])
  }

  @Test(arguments: [
    "0080 0000", "ffff 0000", "0050 01 00 0000", "0040 81", "0200 00", "0100 00",
    "0040 80" + String(repeating: "00", count: 128) + String(repeating: "0080", count: 127) + "0000",
  ])
  func aMalformedSectionIsNotDelivered(items: String) {
    var (decoder, sections) = (BundleDecoder(), 0)
    let isSound = [UInt8](hex: "46 0700000000000000" + items).withUnsafeBytes {
      decoder.expand($0) { _, _ in sections += 1 }
    }
    #expect(!isSound && sections == 0)
  }
}
