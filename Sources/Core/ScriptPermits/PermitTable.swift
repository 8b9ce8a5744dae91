package import Wire

/// The permits of all shards of a world.
package struct PermitTable: Sendable {
  private struct Key: Hashable {
    let kind: Permit.Kind
    /// Nil for subjects with computed parts.
    let subject: [UInt8]?
  }

  private var entries: [Key: [(permit: Permit, scope: PermitScope)]] = [:]

  package init(_ permits: [Permit: PermitScope]) {
    for (permit, scope) in permits {
      let key = Key(kind: permit.kind, subject: permit.subject.isExact ? permit.subject.bytes : nil)
      entries[key, default: []].append((permit, scope))
    }
  }

  package var all: [(permit: Permit, scope: PermitScope)] { Array(entries.values.joined()) }

  /// A nil `shard` asks whether any shard has the permit.
  package func allows(
    _ kind: Permit.Kind, _ subject: some Sequence<UInt8>, _ operands: [[UInt8]] = [], on shard: ShardID?
  )
    -> Bool
  {
    let (subject, values) = (TextPattern.folded(subject), operands.map(TextPattern.folded))
    func fits(_ permit: Permit, _ scope: PermitScope) -> Bool {
      shard.map(scope.contains) ?? true && permit.accepts(folded: values) && permit.subject.matches(folded: subject)
    }
    return entries[Key(kind: kind, subject: subject)]?.contains(where: fits) == true
      || entries[Key(kind: kind, subject: nil)]?.contains(where: fits) == true
  }

  /// Ignores the array index of a variable's key.
  package func allows(_ kind: Permit.Kind, key: [UInt8], on shard: ShardID?) -> Bool {
    guard key.first == UInt8(ascii: "$") || key.first == UInt8(ascii: ".") else { return allows(kind, key, on: shard) }
    let start = key.firstIndex(of: UInt8(ascii: "\t")) ?? 0
    return allows(kind, key[..<(key[start...].firstIndex(of: UInt8(ascii: "[")) ?? key.count)], on: shard)
  }

  /// Treats all generated names of NPCs alike.
  package func allows(_ kind: Permit.Kind, event: [UInt8], on shard: ShardID?) -> Bool {
    let prefix = Array(Permit.generatedNPC.utf8)
    let label = event.dropFirst(event.starts(with: prefix) ? prefix.count : 0).drop { $0 &- 0x30 < 10 || $0 == 0x5f }
    return allows(kind, event, on: shard)
      || label.count < event.count && label.starts(with: "::".utf8) && allows(kind, prefix + label, on: shard)
  }
}

// Facts about the game travel as the operands of an event's row. Events have no operands, so such a row allows nothing.
extension PermitTable {
  /// Adds nothing if all lists are empty.
  package func adding(_ lists: [[Int]], named name: String) -> PermitTable {
    guard lists.contains(where: { !$0.isEmpty }) else { return self }
    let operands: [[TextPattern]] = lists.map { list in list.map { TextPattern(String($0).utf8) } }
    let permit: Permit = Permit(.event, TextPattern(name.utf8), operands: operands)
    var table: PermitTable = self
    table.entries[Key(kind: .event, subject: permit.subject.bytes), default: []].append((permit, .all))
    return table
  }

  package func lists(named name: String) -> [[Int]] {
    let rows = entries[Key(kind: .event, subject: TextPattern(name.utf8).bytes)]
    let operands: [[TextPattern]] = rows?.first?.permit.operands ?? []
    return operands.map { choices in choices.compactMap { Int(String(decoding: $0.bytes, as: UTF8.self)) } }
  }
}

// A sorted sequence of {shards: count (0 for all), ids 8 each; kind 1; subject; operands: count, each {count, patterns}}.
// A pattern is a length and its bytes. Counts and lengths are varints.
extension PermitTable {
  /// Skips the kinds of later releases.
  package init(decoding bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    func count() throws(WireError) -> Int { try reader.count(atMost: reader.remaining) }
    func pattern() throws(WireError) -> TextPattern { TextPattern(try reader.take(count())) }
    var permits: [Permit: PermitScope] = [:]
    while !reader.isAtEnd {
      var (shards, operands): (Set<ShardID>, [[TextPattern]]) = ([], [])
      for _ in 0..<(try count()) { shards.insert(try reader.shardID()) }
      let (kind, subject) = try (Permit.Kind(rawValue: reader.u8()), pattern())
      for index in 0..<(try count()) {
        operands.append([])
        for _ in 0..<(try count()) { operands[index].append(try pattern()) }
      }
      if let kind { permits[Permit(kind, subject, operands: operands)] = shards.isEmpty ? .all : .shards(shards) }
    }
    self.init(permits)
  }

  package var encoded: [UInt8] {
    let rows = all.filter { $0.scope != .shards([]) }.map { permit, scope in
      let shards: [ShardID] = if case .shards(let shards) = scope { shards.sorted() } else { [] }
      let fixed = 32 + 8 * shards.count + permit.subject.bytes.count + 10 * permit.operands.count
      return written(permit.operands.joined().reduce(fixed) { $0 + 10 + $1.bytes.count }) { writer in
        func write(_ pattern: TextPattern) {
          writer.varint(UInt64(pattern.bytes.count))
          writer.append(pattern.bytes)
        }
        writer.varint(UInt64(shards.count))
        for shard in shards { writer.shardID(shard) }
        writer.u8(permit.kind.rawValue)
        write(permit.subject)
        writer.varint(UInt64(permit.operands.count))
        for choices in permit.operands {
          writer.varint(UInt64(choices.count))
          for choice in choices { write(choice) }
        }
      }
    }
    return Array(rows.sorted { $0.lexicographicallyPrecedes($1) }.joined())
  }
}
