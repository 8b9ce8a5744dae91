import Hashing
import Wire

/// The signed document that doors serve to clients. A world stores only its signature; the rest is derived from the
/// world's fields. It is {body, operator key id 4, signature 64}, hashed and signed like a world. Counts and indices
/// are unsigned LEB128. The body is:
///
///     header      "MWC\0" 4, network 8, world version 8
///     maps        count, each {name length 1, name, width 2, height 2, address 32}
///     contact     length 1, UTF-8 text
///     files       count, each {path length 1, relative UTF-8 path with "/", size 8, BLAKE2b-256 of the content 32}
///     neighbours  for each map: count, each the index of a map that its warp portals lead to
///     end         offset of the maps 4, offset of the contact 4, "MCC1" 4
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
