import Hashing
import TestTier
import Testing
import Wire
import WorldData

@Suite(.soak) struct LargeMapTests {
  private let maps: [(name: MapName, object: MapObject)]

  init() throws {
    let size = try #require(MapSize(width: 1_024, height: 1_024))
    var chance = Chance(seed: 2)
    // One random bit for each cell, so the stream has more than 128 KiB.
    let cells: [UInt8] = (0..<size.cells).map { _ in UInt8(chance.below(2)) }
    let large = try cells.withUnsafeBytes { try MapObject(size: size, cells: $0) }
    maps = [
      (MapName.of("a"), try Made.object(20, 20, seed: 1)), (MapName.of("b"), large),
      (MapName.of("c"), try Made.object(20, 20, seed: 3)),
    ]
  }

  @Test func aCacheNamesWhatTheBuildCannotLoad() throws {
    let bytes = MapCache.bytes(of: maps)
    let (raised, stock) = (try MapCache(bytes), try MapCache(bytes, cellLimit: 512 * 512))
    #expect(raised.entries.count == 3 && raised.oversized.isEmpty)
    #expect(stock.entries.map(\.name.text) == ["a", "c"])
    #expect(stock.oversized.map(\.name.text) == ["b"])
  }

  @Test func aBundleHoldsIt() throws {
    let document = try Made.signed(Made.world(maps))
    let objects: [MapObject] = maps.map { $0.object }
    let bundle = try #require(WorldBundle(document, objects: objects))
    let copy = try WorldBundle(bundle.bytes)
    #expect(copy.document.world.largeMaps == [MapName.of("b")])
    #expect(copy.mapCache == MapCache.bytes(of: maps))
  }

  @Test func aLongObjectTravelsAlone() throws {
    try #require(maps[1].object.stream.count > 65_536)
    let world = try Made.signed(Made.world(maps))
    for asked in [[0, 1, 2], [1, 2]] {
      let encoded = ObjectBatch.encode(world.mark, of: world.world, maps: asked) { address in
        maps.first { $0.object.address == address }?.object.encoded
      }
      let bytes = try #require(encoded)
      let batch = try read(bytes) { reader throws(WireError) in try ObjectBatch(&reader, of: world, asked: asked) }
      #expect(batch.objects == [maps[asked[0]].object])
    }
  }
}
