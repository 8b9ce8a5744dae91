package import Wire

/// Whether a map-server has the extension, as its login frame says.
package enum ExtensionState: Hashable, Sendable {
  case absent
  case active
  /// The map-server's extension speaks another protocol version, and does nothing.
  case mismatch(version: UInt8)

  package static let version: UInt8 = 1
  /// The environment variable that tells a map-server the node's version.
  package static let variable: String = "ATHENA_MESH_EXTENSION"
  /// The environment variable that is set if the world has other shards.
  package static let otherShardsVariable: String = "ATHENA_MESH_OTHER_SHARDS"
  /// The announcement's place in the login frame (2af8).
  package static let place: Range<Int> = 50..<54
  package static let loginSize: Int = 60

  package static let announcement: [UInt8] = [UInt8(ascii: "M"), UInt8(ascii: "X"), version, 1]

  package init(login: [UInt8]) {
    let field = login.dropFirst(ExtensionState.place.lowerBound).prefix(ExtensionState.place.count)
    if field.elementsEqual(ExtensionState.announcement) {
      self = .active
    } else if field.count == ExtensionState.place.count, field.starts(with: ExtensionState.announcement.prefix(2)) {
      self = .mismatch(version: field[field.startIndex + 2])
    } else {
      self = .absent
    }
  }
}

/// A message between a node and the extension of one of its map-servers (`docs/design/extension.md`).
///
/// Layout: {kind 1, length of the payload 4, payload}, little-endian. An unknown kind or a malformed payload ends the
/// link.
package enum ExtensionMessage: MeshMessage {
  /// Char-link bytes, valid as long as the message's bytes.
  case link(UnsafeRawBufferPointer)
  case change(MapRecordChange)
  case commit(replacesAll: Bool)
  case restore(hasState: Bool, isReduced: Bool)
  case restored(applied: UInt32, dropped: UInt32, microseconds: UInt32)
  /// Untrusted bytes.
  case report([UInt8])
  case address(alias: UInt32, real: UInt32)
  case relay(RelayMessage)
  case miss(MissedCall)

  package static let headerSize: Int = 5
  package static let payloadLimit: Int = 65_792
  package static let reportLimit: Int = 300

  private enum Kind: UInt8 { case link, put, erase, commit, restore, restored, report, address, relay, miss }

  /// The size of the message that starts with these bytes. Nil while its header is incomplete.
  package static func size(startingWith bytes: UnsafeRawBufferPointer) throws(WireError) -> Int? {
    guard bytes.count >= headerSize else { return nil }
    var reader = Reader(bytes)
    guard Kind(rawValue: try reader.u8()) != nil else { throw .invalid }
    let length = try reader.u32()
    guard length <= payloadLimit else { throw .tooLarge }
    return headerSize + Int(length)
  }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    guard try ExtensionMessage.size(startingWith: bytes) == bytes.count else { throw .truncated }
    var reader = Reader(bytes)
    let kind = Kind(rawValue: try reader.u8())
    _ = try reader.u32()
    switch kind {
    case .link: self = .link(try reader.take(reader.remaining))
    case .put:
      let key = try MapRecordKey(from: &reader)
      guard reader.remaining <= MapRecordChange.valueLimit else { throw .tooLarge }
      self = .change(MapRecordChange(key, [UInt8](try reader.take(reader.remaining))))
    case .erase: self = .change(MapRecordChange(try MapRecordKey(from: &reader), nil))
    case .commit: self = .commit(replacesAll: try reader.u8() & 1 != 0)
    case .restore:
      let flags = try reader.u8()
      self = .restore(hasState: flags & 1 != 0, isReduced: flags & 2 != 0)
    case .restored: self = try .restored(applied: reader.u32(), dropped: reader.u32(), microseconds: reader.u32())
    case .report:
      guard reader.remaining <= ExtensionMessage.reportLimit else { throw .tooLarge }
      self = .report([UInt8](try reader.take(reader.remaining)))
    case .address: self = try .address(alias: reader.u32(), real: reader.u32())
    case .relay: self = .relay(try RelayMessage(from: &reader))
    case .miss: self = .miss(try MissedCall(from: &reader))
    case nil: throw .invalid
    }
    try reader.expectEnd()
  }

  package var sizeLimit: Int { ExtensionMessage.headerSize + header.length }

  package func write(into writer: inout Writer) {
    writer.u8(header.kind.rawValue)
    writer.u32(UInt32(header.length))
    switch self {
    case .link(let bytes): writer.append(bytes)
    case .change(let change):
      change.key.write(into: &writer)
      writer.append(change.value ?? [])
    case .commit(let replacesAll): writer.u8(replacesAll ? 1 : 0)
    case .restore(let hasState, let isReduced): writer.u8((hasState ? 1 : 0) | (isReduced ? 2 : 0))
    case .restored(let applied, let dropped, let microseconds):
      for field in [applied, dropped, microseconds] { writer.u32(field) }
    case .report(let text): writer.append(text)
    case .address(let alias, let real): for field in [alias, real] { writer.u32(field) }
    case .relay(let message): message.write(into: &writer)
    case .miss(let call): writer.append(call.encoded)
    }
  }

  private var header: (kind: Kind, length: Int) {
    switch self {
    case .link(let bytes): (.link, bytes.count)
    case .change(let change): (change.value == nil ? .erase : .put, change.key.size + (change.value?.count ?? 0))
    case .commit: (.commit, 1)
    case .restore: (.restore, 1)
    case .restored: (.restored, 12)
    case .report(let text): (.report, text.count)
    case .address: (.address, 8)
    case .relay(let message): (.relay, message.size)
    case .miss(let call): (.miss, call.encoded.count)
    }
  }
}

/// Cuts a byte stream into extension messages, however it was segmented. It keeps at most one incomplete message.
package struct ExtensionCutter: Sendable {
  private var remainder: [UInt8] = []

  package init() {}

  /// After an error the stream cannot be cut any further.
  package mutating func cut(
    _ segment: UnsafeRawBufferPointer, _ body: (ExtensionMessage) throws(WireError) -> Void
  ) throws(WireError) {
    let joined = remainder.isEmpty ? [] : remainder + segment
    let rest: Result<[UInt8], WireError> = joined.withUnsafeBytes { joined in
      Result { () throws(WireError) in
        var reader = Reader(joined.isEmpty ? segment : joined)
        while true {
          var ahead = reader
          let unread = try ahead.take(ahead.remaining)
          guard let size = try ExtensionMessage.size(startingWith: unread), size <= unread.count else {
            return [UInt8](unread)
          }
          try body(try ExtensionMessage(try reader.take(size)))
        }
      }
    }
    remainder = try rest.get()
  }
}
