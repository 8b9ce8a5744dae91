import ScriptAnalysis
import Testing
import WorldData

@Suite struct CachedMapsTests {
  @Test func onlyAMapWithOtherCellsOrAnotherShapeIsInflatedAgain() throws {
    let editions: [(width: Int, cell: UInt8)] = [(2, 0), (2, 0), (2, 1), (3, 1)]
    var cache = AnalysisCache()
    var misses: [Int] = []
    for (width, cell) in editions {
      let size = try #require(MapSize(width: width, height: 6 / width))
      let cells = [UInt8](repeating: cell, count: 6)
      let fresh: MapObject = try cells.withUnsafeBytes { try MapObject(size: size, cells: $0) }
      cache = AnalysisCache(entries: cache.entries)
      let cached: MapObject? = cache.mapObject(size: size, stream: fresh.stream)
      #expect(cached == fresh)
      misses.append(cache.misses)
    }
    #expect(misses == [1, 0, 1, 1])
  }
}
