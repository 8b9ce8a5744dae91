import Wire

/// What the bridge needs from the game's files to judge the frames of volunteers.
package struct GameFacts: Hashable, Sendable {
  /// Of castles, and of bonus scripts. Stock rAthena has 44 and fewer than 100.
  package static let limit: Int = 512
  /// rAthena keeps 511 bytes of a bonus script.
  package static let textLimit: Int = 511

  /// The map of each castle, by id.
  package var castles: [UInt16: MapName] = [:]
  /// The texts that items and scripts give to `bonus_script`.
  package var bonusScripts: Set<[UInt8]> = []

  package init() {}

  package var isValid: Bool {
    castles.count <= Self.limit && bonusScripts.count <= Self.limit
      && bonusScripts.allSatisfy { $0.count <= Self.textLimit }
  }

  package var summary: String { "\(castles.count) castles, \(bonusScripts.count) bonus scripts" }

  var encodedSizeBound: Int { bonusScripts.reduce(4 + castles.count * (3 + MapName.limit)) { $0 + 2 + $1.count } }

  /// Entries must be in rising order, so that a world has one encoding.
  init(_ reader: inout Reader) throws(WireError) {
    var lastCastle = -1
    for _ in 0..<(try reader.count(atMost: Self.limit)) {
      let id = try reader.u16()
      guard id > lastCastle, let map = MapName(try reader.shortText()) else { throw .invalid }
      (castles[id], lastCastle) = (map, Int(id))
    }
    var lastText: [UInt8]?
    for _ in 0..<(try reader.count(atMost: Self.limit)) {
      let text = Array(try reader.take(try reader.count(atMost: Self.textLimit)))
      guard lastText?.lexicographicallyPrecedes(text) ?? true else { throw .invalid }
      bonusScripts.insert(text)
      lastText = text
    }
  }

  func write(to writer: inout Writer) {
    writer.varint(UInt64(castles.count))
    for (id, map) in castles.sorted(by: { $0.key < $1.key }) {
      writer.u16(id)
      writer.shortText(map.text)
    }
    writer.varint(UInt64(bonusScripts.count))
    for text in bonusScripts.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      writer.varint(UInt64(text.count))
      writer.append(text)
    }
  }
}
