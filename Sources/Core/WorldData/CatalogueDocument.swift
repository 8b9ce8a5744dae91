import Hashing
import Wire

/// The signed document that doors serve to clients (docs/internals/client-protocol.md). A world stores only its
/// signature; the rest is derived from the world's fields.
struct CatalogueDocument: Hashable, Sendable {
  /// "MWC\0"
  private static let magic: UInt32 = 0x0043_574d
  /// "MCC1"
  private static let endMagic: UInt32 = 0x3143_434d
  /// The header, the count of maps and the end.
  private static let fixedSize: Int = 20 + 2 + 12

  let root: Digest
  let signature: Signature
  let bytes: [UInt8]

  /// Returns `nil`, without calling `sign`, for a world that has no catalogue.
  init?(of world: World, operatorKeyID: UInt32, sign: (UnsafeRawBufferPointer) -> Signature) {
    guard let catalogue = world.catalogue else { return nil }
    let mapTableSize = world.maps.count * (1 + MapName.limit + 4 + Digest.size)
    let body = written(Self.fixedSize + mapTableSize + catalogue.encodedSizeBound(mapCount: world.maps.count)) {
      writer in
      writer.u32(Self.magic)
      writer.u64(world.network.rawValue)
      writer.u64(world.version)
      let mapTableOffset = writer.count
      world.writeMapTable(to: &writer)
      let contactOffset = writer.count
      catalogue.writePublicParts(to: &writer, in: world)
      writer.u32(UInt32(mapTableOffset))
      writer.u32(UInt32(contactOffset))
      writer.u32(Self.endMagic)
    }
    root = body.withUnsafeBytes(SignedWorld.root)
    signature = body.withUnsafeBytes(sign)
    bytes = body + SignedWorld.trailer(operatorKeyID, signature)
  }
}
