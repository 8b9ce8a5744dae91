import Wire

// {client date 4, flags 1 (renewal 1, opaque 2, link lengths 4), probe revision 1,
//  four tables: count (varint), each {id less the previous id, less 1 (varint), length (varint; 0: variable)},
//  layout: count (varint), each {length of the name 1, name, value (varint)}, sorted by name}

extension BuildProfile {
  package static let clientDates: ClosedRange<Int> = 2003_01_01...2099_12_31
  /// Stock rAthena has about 1,600 ids in its largest table.
  package static let tableLimit: Int = 8_192
  package static let layoutLimit: Int = 256
  package static let layoutValues: ClosedRange<Int> = 0...(1 << 30)

  private var tables: [Lengths] { [fromClient, toClient, toCharServer, toMapServer] }

  /// Whether the profile can be encoded.
  package var isValid: Bool {
    BuildProfile.clientDates.contains(clientDate) && layout.count <= BuildProfile.layoutLimit
      && tables.allSatisfy { $0.count <= BuildProfile.tableLimit && $0.values.allSatisfy { $0 == -1 || $0 >= 2 } }
      && layout.allSatisfy { BuildProfile.isLayoutName($0.key) && BuildProfile.layoutValues.contains($0.value) }
  }

  private static func isLayoutName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count) && name.utf8.allSatisfy { (0x21...0x7e).contains($0) }
  }

  var encodedSizeBound: Int { tables.reduce(16 + layout.count * 70) { $0 + 10 + $1.count * 6 } }

  func write(to writer: inout Writer) {
    assert(isValid)
    writer.u32(UInt32(clientDate))
    writer.u8((isRenewal ? 1 : 0) | (isOpaque ? 2 : 0) | (hasLinkLengths ? 4 : 0))
    writer.u8(probeRevision)
    for table in tables {
      writer.varint(UInt64(table.count))
      var next: UInt64 = 0
      for (id, length) in table.sorted(by: { $0.key < $1.key }) {
        writer.varint(UInt64(id) - next)
        writer.varint(UInt64(max(0, length)))
        next = UInt64(id) + 1
      }
    }
    writer.varint(UInt64(layout.count))
    for (name, value) in layout.sorted(by: { $0.key < $1.key }) {
      writer.shortText(name)
      writer.varint(UInt64(value))
    }
  }

  init(_ reader: inout Reader) throws(WireError) {
    let date = Int(try reader.u32())
    let flags = try reader.u8()
    self.init(clientDate: date, isRenewal: flags & 1 != 0)
    isOpaque = flags & 2 != 0
    hasLinkLengths = flags & 4 != 0
    probeRevision = try reader.u8()
    fromClient = try BuildProfile.table(&reader)
    toClient = try BuildProfile.table(&reader)
    toCharServer = try BuildProfile.table(&reader)
    toMapServer = try BuildProfile.table(&reader)
    var previous = ""
    for _ in 0..<(try reader.count(atMost: BuildProfile.layoutLimit)) {
      let name = String(decoding: try reader.shortText(), as: UTF8.self)
      guard previous < name else { throw .invalid }
      layout[name] = try reader.count(atMost: BuildProfile.layoutValues.upperBound)
      previous = name
    }
    guard flags < 8, isValid else { throw .invalid }
  }

  private static func table(_ reader: inout Reader) throws(WireError) -> Lengths {
    var table: Lengths = [:]
    var next = 0
    for _ in 0..<(try reader.count(atMost: tableLimit)) {
      guard let id = UInt16(exactly: next + (try reader.count(atMost: Int(UInt16.max)))) else { throw .invalid }
      let length = Int16(try reader.count(atMost: Int(Int16.max)))
      table[id] = length == 0 ? -1 : length
      next = Int(id) + 1
    }
    return table
  }
}
