package import RathenaProtocol

/// A shard's records at one moment. Taking them copies nothing, and another thread may read them.
package struct MapRecords: Sendable {
  struct Record {
    let value: [UInt8]
    /// The number of the journal entry that holds the value.
    var entry: UInt64
  }

  /// Hands the records out in slices.
  struct Cursor {
    private let records: [MapRecordKey: Record]
    private var place: [MapRecordKey: Record].Index

    init(_ all: MapRecords) { (records, place) = (all.records, all.records.startIndex) }

    var isAtEnd: Bool { place == records.endIndex }

    /// Records that fit into one slice are in key order, so that a simulation repeats exactly.
    mutating func next(_ count: Int = MapRecords.slice) -> [MapRecordChange] {
      var slice: [MapRecordChange] = []
      while slice.count < count, !isAtEnd {
        slice.append(MapRecordChange(records.keys[place], records.values[place].value))
        records.formIndex(after: &place)
      }
      if records.count <= MapRecords.slice { slice.sort { $0.key < $1.key } }
      return slice
    }
  }

  /// The records of one turn of the loop, which take a few milliseconds.
  package static let slice: Int = 4_096

  private let records: [MapRecordKey: Record]

  init(_ records: [MapRecordKey: Record]) { self.records = records }

  /// In key order. Many records take too long for the node's loop.
  package var sorted: [MapRecordChange] { inAnyOrder.sorted { $0.key < $1.key } }

  var keys: some Collection<MapRecordKey> { records.keys }

  var inAnyOrder: [MapRecordChange] {
    var cursor = Cursor(self)
    return cursor.next(.max)
  }
}
