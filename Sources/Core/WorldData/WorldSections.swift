import Wire

// Format 2 has no fields for call sites, permits and joins, and a tree that has rules needs no exact listing. So these
// sections travel in that listing, as the paths "SECTION/NUMBER/BASE64URL".
extension World {
  private static let bytesPerPath: Int = 180
  private static let firstPathNumber: Int = 10_000
  private static let callSiteSection: String = "sql"
  private static let permitSection: String = "run"
  private static let joinSection: String = "old"

  private var hasSections: Bool { !callSites.isEmpty || permits != nil || !joins.isEmpty }

  var areSectionsValid: Bool {
    !hasSections
      || tree?.rules != nil && tree?.listing.files.isEmpty == true && areJoinsValid
        && callSites.reduce(0) { $0 + $1.encodedSizeBound } <= CallSite.totalSizeLimit
  }

  /// What is encoded in place of the exact listing; `nil` without sections.
  var packedSections: TreeListing? {
    func paths(_ section: String, _ bytes: [UInt8]) -> [TreeListing.File] {
      stride(from: 0, to: bytes.count, by: World.bytesPerPath).enumerated().map { index, start in
        let text = Base64URL.text(of: Array(bytes[start...].prefix(World.bytesPerPath)))
        return TreeListing.File(path: "\(section)/\(World.firstPathNumber + index)/\(text)", check: 0)
      }
    }
    guard hasSections else { return nil }
    return TreeListing(
      paths(World.callSiteSection, CallSite.encode(callSites)) + paths(World.permitSection, permits?.packed ?? [])
        + paths(World.joinSection, WorldJoin.encode(joins)))
  }

  /// A listing with any other content stays a listing, and all marked shards are then restricted.
  mutating func unpackSections() {
    guard let listing = tree?.listing, tree?.rules != nil, let empty = TreeListing([]) else { return }
    func bytes(_ section: String) -> [UInt8]? {
      let files = listing.files.filter { $0.path.hasPrefix(section) }
      return Base64URL.bytes(of: files.flatMap { $0.path.utf8.dropFirst("\(section)/\(World.firstPathNumber)/".count) })
    }
    callSites = (try? bytes(World.callSiteSection)?.withUnsafeBytes(CallSite.decode)) ?? []
    permits = bytes(World.permitSection).flatMap(WorldPermits.init(packed:))
    joins = (try? bytes(World.joinSection)?.withUnsafeBytes(WorldJoin.decode)) ?? []
    if packedSections == listing { tree?.listing = empty } else { (callSites, permits, joins) = ([], nil, []) }
  }
}
