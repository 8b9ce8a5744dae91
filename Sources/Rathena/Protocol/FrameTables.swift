/// How long a frame is, by its command.
package enum FrameLength: Hashable, Sendable {
  /// No such frame in this direction. Nobody can know where it ends: what follows is noise.
  case unknown
  case fixed(Int)
  /// A 16-bit length at offset 2 counts the whole frame.
  case variable
}

/// The lengths of all frames or client packets of one direction.
package struct FrameTable: Sendable {
  /// Every frame has its command.
  package static let smallest = 2
  /// The length is a 16-bit number.
  package static let largest = 65_535

  /// By command; 0 for an unknown one.
  private let entries: [Int16]

  /// Packets of a client version, in both directions, from lines of "id length": the id in hexadecimal digits, -1 for a
  /// 16-bit length at offset 2. Nil when a line is something else.
  package init?(clientPackets text: String) {
    var lengths: [Int16] = []
    for line in text.split(whereSeparator: \.isNewline) {
      let fields = line.split(separator: " ")
      guard fields.count == 2, let id = Int(fields[0], radix: 16), let length = Int16(fields[1]),
        FrameTable.note(length, of: id, in: &lengths)
      else { return nil }
    }
    entries = lengths
  }

  /// The same in rows: an id in hexadecimal digits, then the lengths of it and of those behind it, "v" for one in the packet.
  package init?(clientRows text: String) {
    var lengths: [Int16] = []
    for line in text.split(whereSeparator: \.isNewline) {
      let fields = line.split(separator: " ")
      guard let first = fields.first, let start = Int(first, radix: 16) else { return nil }
      for (place, field) in fields.dropFirst().enumerated() {
        guard let length = field == "v" ? v : Int16(field), FrameTable.note(length, of: start + place, in: &lengths)
        else { return nil }
      }
    }
    entries = lengths
  }

  /// From lengths by id, -1 for a variable length. An id with an impossible length is unknown.
  package init(lengths: [UInt16: Int16]) {
    var dense: [Int16] = []
    for (id, length) in lengths { _ = FrameTable.note(length, of: Int(id), in: &dense) }
    entries = dense
  }

  /// This table with added or changed frames.
  package func overridden(by changes: [UInt16: Int16]) -> FrameTable {
    changes.isEmpty ? self : FrameTable(lengths: lengths.merging(changes) { $1 })
  }

  /// As `init(lengths:)` takes them.
  package var lengths: [UInt16: Int16] {
    commands.reduce(into: [:]) { all, command in
      if case .fixed(let length) = length(of: command) { all[command] = Int16(length) } else { all[command] = v }
    }
  }

  private static func note(_ length: Int16, of id: Int, in lengths: inout [Int16]) -> Bool {
    guard (0...Int(UInt16.max)).contains(id), length == v || length >= smallest else { return false }
    if id >= lengths.count { lengths += [Int16](repeating: 0, count: id + 1 - lengths.count) }
    lengths[id] = length
    return true
  }

  package func length(of command: UInt16) -> FrameLength {
    guard Int(command) < entries.count else { return .unknown }
    switch entries[Int(command)] {
    case 0: return .unknown
    case v: return .variable
    case let length: return .fixed(Int(length))
    }
  }

  /// All commands of the direction, rising.
  package var commands: [UInt16] { entries.indices.filter { entries[$0] != 0 }.map(UInt16.init) }

  /// What a map-server sends.
  package static let toCharServer = FrameTable(
    lengths: FrameCatalogue.requests.reduce(into: [:]) { $0[$1.command] = $1.size.tableEntry })

  /// What the char-server sends.
  package static let toMapServer = FrameTable(
    lengths: FrameCatalogue.answers.reduce(into: [:]) { $0[$1.command] = $1.length ?? v })
}

/// Stands for a variable length.
private let v: Int16 = -1
