import RathenaProtocol
import WorldData

/// Where the frames that carry a character or a storage have their struct, and which frames have a 32-bit length.
struct FrameShapes: Codable, Sendable {
  /// One use of `RFIFOx` or `WFIFOx`.
  fileprivate struct Access {
    let offset: ConstantQueries.Query
    let is32Bits: Bool
  }

  /// The questions to the compiler.
  struct Survey {
    fileprivate var accesses: [UInt16: [Access]] = [:]
    fileprivate var wideByDispatchers: Set<UInt16> = []

    /// Looks for the functions that handle these frames in one source file.
    mutating func read(_ source: SourceTokens, _ queries: inout ConstantQueries) {
      for (id, name) in FrameShapes.handlers {
        guard let body = source.function(name)?.body else { continue }
        let isSender = id == Command.saveStorage || id == Command.saveGuildStorage
        accesses[id] = Survey.accesses(in: body, source, writing: isSender).map {
          Access(offset: queries.ask(source.text($0.offset)), is32Bits: $0.is32Bits)
        }
      }
      for body in FrameShapes.dispatchers.compactMap({ source.function($0)?.body })
      where Survey.accesses(in: body, source).contains(where: { $0.is32Bits && source.text($0.offset) == "2" }) {
        let ids = body.filter { source[$0 - 1] == "==" }.compactMap { Int(cLiteral: source[$0]) }
          .compactMap(UInt16.init(exactly:)).filter { $0 >= Command.login }
        // Without a condition on the id, every variable frame is meant.
        wideByDispatchers.formUnion(ids.isEmpty ? [0] : ids)
      }
    }

    /// The macros expand to `(session[fd]->rdata + session[fd]->rdata_pos + (OFFSET))`, after a cast for a number.
    private static func accesses(in body: Range<Int>, _ source: SourceTokens, writing: Bool = false) -> [(
      offset: Range<Int>, is32Bits: Bool
    )] {
      body.filter {
        source[$0] == (writing ? "wdata_size" : "rdata_pos") && source[$0 + 1] == "+" && source[$0 + 2] == "("
      }
      .compactMap { index in
        guard let end = source.tokens[index + 2].partner, source[end + 1] == ")",
          let open = source.tokens[index].parent
        else { return nil }
        return (index + 3..<end, source[open - 3].hasPrefix("uint32"))
      }
    }
  }

  private static let saveStart: Int = 13
  private static let handlers: [UInt16: String] = [
    Command.authAccepted: "chrif_authok", Command.saveCharacter: "chmapif_parse_reqsavechar",
    Command.storage: "intif_parse_StorageReceived", Command.saveStorage: "intif_storage_save",
    Command.guildStorage: "intif_parse_LoadGuildStorage", Command.saveGuildStorage: "intif_send_guild_storage",
  ]
  private static let dispatchers: [String] = ["intif_parse", "inter_check_length"]

  /// The struct follows all other fields, so it is at the last offset that its handler uses.
  private var starts: [UInt16: Int] = [:]
  private var wide: Set<UInt16> = []

  init() {}

  init(_ survey: Survey, _ answers: ConstantQueries.Answers) {
    wide = survey.wideByDispatchers
    for (id, accesses) in survey.accesses {
      starts[id] = accesses.compactMap { answers[$0.offset] }.max()
      if accesses.contains(where: { $0.is32Bits && answers[$0.offset] == 2 }) { wide.insert(id) }
    }
  }

  /// What 2afd has in front of the character, and 2b02 and 2b05 at their end.
  var deviceSize: Int {
    starts[Command.authAccepted].flatMap { EntryLayout.starts.contains($0) ? $0 - EntryLayout.headerSize : nil } ?? 0
  }

  /// For the profile: the starts that differ from upstream's.
  var layout: [String: Int] {
    starts.reduce(into: [:]) { layout, entry in
      if entry.value != FrameShapes.stockStart(entry.key), BuildProfile.layoutValues.contains(entry.value) {
        layout[LinkDialect.startKey(entry.key)] = entry.value
      }
    }
  }

  /// What the mesh cannot carry.
  func deviations(storageSize: Int?) -> [String] {
    // The mesh passes the table of storages on unread.
    var result = wide.subtracting(StorageFraming.starts.keys).subtracting([Command.storageTable]).map {
      ($0 == 0 ? "every variable frame" : BuildProfile.shown(id: $0)) + " has a 32-bit length"
    }
    for (id, start) in starts {
      let name = BuildProfile.shown(id: id)
      let extra = id == Command.authAccepted ? deviceSize : wide.contains(id) ? StorageFraming.widening : 0
      let expected = FrameShapes.stockStart(id) + extra
      if start != expected {
        result.append("\(name) has its struct at offset \(start), expected \(expected)")
      } else if let storageSize, StorageFraming.starts[id] != nil, start + storageSize > FrameTable.largest {
        result.append(
          "\(name) has \(start + storageSize) bytes, at most \(FrameTable.largest) fit: lower MAX_STORAGE and MAX_GUILD_STORAGE"
        )
      }
    }
    return result.sorted()
  }

  private static func stockStart(_ id: UInt16) -> Int {
    StorageFraming.starts[id] ?? (id == Command.authAccepted ? EntryLayout.headerSize : saveStart)
  }
}
