package import Wire

/// A frame of the play link, which carries all players' connections between a node and one map-server's extension.
///
/// Layout: {kind 2, length of the whole frame 2, connection 8, payload}. The link starts with the map-server's login frame.
package enum PlayFrame: MeshMessage {
  /// From the node, with the IPv4 address that rAthena sees.
  case open(PlainConnectionID, address: UInt32)
  case data(PlainConnectionID, UnsafeRawBufferPointer)
  case close(PlainConnectionID)
  /// From the extension: output as the items of an `OutputBundle`'s section. The slots last as long as the link.
  case shared(PlainConnectionID, items: UnsafeRawBufferPointer)

  /// The environment variable by which a node offers the link, with the version of its frames.
  package static let offer: String = "ATHENA_MESH_PLAY_LINK=2"
  /// At `ExtensionState.place` in the login frame.
  package static let announcement: [UInt8] = [UInt8(ascii: "M"), UInt8(ascii: "P"), 1, 1]
  package static let table: FrameTable = FrameTable(
    lengths: [Command.login: Int16(ExtensionState.loginSize), 1: -1, 2: -1, 3: -1, 4: -1])
  package static let payloadLimit: Int = FrameTable.largest - headerSize

  private static let headerSize: Int = 12

  package static func isAnnounced(in login: UnsafeRawBufferPointer) -> Bool {
    login.dropFirst(ExtensionState.place.lowerBound).starts(with: announcement)
  }

  /// - Parameter bytes: one whole frame of `table`.
  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    let kind = try reader.u16()
    guard Int(try reader.u16()) == bytes.count else { throw .invalid }
    let connection = PlainConnectionID(try reader.u64())
    switch kind {
    case 1: self = .open(connection, address: try reader.u32())
    case 2: self = .data(connection, try reader.take(reader.remaining))
    case 3: self = .close(connection)
    case 4: self = .shared(connection, items: try reader.take(reader.remaining))
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package var sizeLimit: Int { PlayFrame.headerSize + header.payloadSize }

  package func write(into writer: inout Writer) {
    writer.u16(header.kind)
    writer.u16(UInt16(sizeLimit))
    writer.u64(header.connection.rawValue)
    switch self {
    case .open(_, let address): writer.u32(address)
    case .data(_, let bytes), .shared(_, let bytes): writer.append(bytes)
    case .close: break
    }
  }

  private var header: (kind: UInt16, connection: PlainConnectionID, payloadSize: Int) {
    switch self {
    case .open(let connection, _): (1, connection, 4)
    case .data(let connection, let bytes): (2, connection, bytes.count)
    case .close(let connection): (3, connection, 0)
    case .shared(let connection, let items): (4, connection, items.count)
    }
  }
}
