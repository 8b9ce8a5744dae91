package import RathenaProtocol
package import Wire

/// A character as it was at one moment.
package struct CharacterVersion: Hashable, Sendable {
  package enum Kind: UInt8, CaseIterable, Sendable {
    /// As the char-server handed it to the host.
    case entry
    /// As the host saved it and the bridge passed it on.
    case save
    /// As the char-server had it before an operator's restore or release.
    case beforeEdit
    case edit
    /// A held save that was released or dropped.
    case held
  }

  package let kind: Kind
  /// Unix nanoseconds.
  package let at: UInt64
  /// Nil for an operator's edits.
  package let host: HostID?
  package let state: CharacterState

  package init(_ kind: Kind, at: UInt64, host: HostID?, state: CharacterState) {
    self.kind = kind
    self.at = at
    self.host = host
    self.state = state
  }
}

/// What a host saved or sent and the char-server did not get.
package struct HeldSave: Hashable, Sendable {
  package let host: HostID
  package let rule: FirewallFinding.Rule
  /// The parts that did not pass unchanged, as the host saved them.
  package var claimed: CharacterState
  /// What the char-server got instead. A claimed part that is missing here was withheld whole.
  package var passed: CharacterState
  /// A script's mail or a guild storage, in place of a character's parts.
  package var frame: PackedStruct?
  /// What the char-server got instead of that guild storage.
  package var passedStorage: PackedStruct?

  init(host: HostID, rule: FirewallFinding.Rule, player: PlayerKey) {
    self.host = host
    self.rule = rule
    claimed = CharacterState(player: player)
    passed = CharacterState(player: player)
  }

  /// For a script's mail, the receiver with account 0.
  package var player: PlayerKey { claimed.player }

  var mail: Parcel? {
    frame?.integer(0, as: UInt16.self) == Command.sendMail ? frame.map { Parcel(mail: $0, at: 8) } : nil
  }

  var guildStorage: PackedStruct? {
    guard let frame, frame.integer(0, as: UInt16.self) == Command.saveGuildStorage else { return nil }
    return PackedStruct(Array(frame.whole.dropFirst(SaveFrames.guildStorageStart)))
  }

  /// What the char-server got, against what the host claimed.
  package func differences(_ layout: SaveLayout) -> [CharacterState.Difference] {
    if let mail {
      let items = mail.items(layout).stacks.map { (ItemList.label($0.item, layout), $0.amount) }
      return ([("zeny", mail.zeny(layout))] + items).filter { $0.1 != 0 }.map {
        CharacterState.Difference(field: "mail: \($0.0)", before: 0, after: $0.1)
      }
    }
    guard let guildStorage else { return passed.differences(to: claimed, layout) }
    return CharacterState.differences(passedStorage, guildStorage, in: "guild storage", layout)
  }
}

// MARK: Encoding

extension CharacterState {
  /// Account 4, character 4, status, storages (count 1; table 1, number 1 and struct each), balances (known 1, value 8 each).
  package var encoded: [UInt8] {
    written(64 + (storages.count + 1) * 16 + byteCount) { writer in
      writer.u32(player.account)
      writer.u32(player.character)
      writer.packed(status)
      writer.u8(UInt8(storages.count))
      for (key, storage) in storages.sorted(by: { $0.key < $1.key }) {
        writer.u8(key.table)
        writer.u8(key.number)
        writer.packed(storage)
      }
      for variable in Balances.Variable.allCases {
        writer.u8(balances[variable] == nil ? 0 : 1)
        writer.integer(balances[variable] ?? 0)
      }
    }
  }

  package init(_ reader: inout Reader) throws(WireError) {
    self.init(player: PlayerKey(account: try reader.u32(), character: try reader.u32()))
    status = try reader.packed()
    let count = Int(try reader.u8())
    guard count <= CharacterState.storageLimit + StorageKey.usual.count else { throw .tooLarge }
    for _ in 0..<count {
      let key = StorageKey(table: try reader.u8(), number: try reader.u8())
      storages[key] = try reader.packed()
    }
    for variable in Balances.Variable.allCases {
      let (isKnown, value) = (try reader.u8() != 0, try reader.integer(as: Int64.self))
      if isKnown { balances[variable] = value }
    }
  }
}

extension HeldSave {
  /// Host 8, rule (length 1, name), two states, two structs.
  package var encoded: [UInt8] {
    let states = claimed.encoded + passed.encoded
    return written(64 + states.count + (frame?.bytes.count ?? 0) + (passedStorage?.bytes.count ?? 0)) {
      $0.hostID(host)
      $0.u8(UInt8(rule.rawValue.utf8.count))
      $0.append(Array(rule.rawValue.utf8))
      $0.append(states)
      $0.packed(frame)
      $0.packed(passedStorage)
    }
  }

  package init(_ reader: inout Reader) throws(WireError) {
    host = try reader.hostID()
    let name = String(decoding: try reader.take(Int(try reader.u8())), as: UTF8.self)
    guard let rule = FirewallFinding.Rule(rawValue: name) else { throw .invalid }
    self.rule = rule
    claimed = try CharacterState(&reader)
    passed = try CharacterState(&reader)
    frame = try reader.packed()
    passedStorage = try reader.packed()
  }
}

extension Writer {
  /// Size 2 (0: none), kept length 2, kept bytes.
  fileprivate mutating func packed(_ packed: PackedStruct?) {
    u16(UInt16(packed?.size ?? 0))
    u16(UInt16(packed?.bytes.count ?? 0))
    append(packed?.bytes ?? [])
  }
}

extension Reader {
  fileprivate mutating func packed() throws(WireError) -> PackedStruct? {
    let size = Int(try u16())
    let bytes = try take(Int(try u16()))
    guard bytes.count <= size else { throw .invalid }
    return size == 0 ? nil : PackedStruct(bytes: [UInt8](bytes.withoutZerosAtEnd()), size: size)
  }
}
