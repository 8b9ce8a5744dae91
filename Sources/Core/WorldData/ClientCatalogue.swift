import Hashing
import Wire

/// What a world tells game clients besides its maps. It is not part of `WorldTree`, so a change restarts no map-server.
package struct ClientCatalogue: Hashable, Sendable {
  package static let contactLimit: Int = 255
  package static let fileLimit: Int = 8_192
  /// Of the encoded file list. The rest of a world's 1 MiB is for maps and game rules.
  package static let fileListSizeLimit: Int = 640 << 10
  package static let exclusionLimit: Int = 64

  /// Empty if there is none.
  package var supportContact: String = ""
  /// In the order of `ClientFile.precedes`. Paths differ in more than case.
  package var files: [ClientFile] = []
  /// The maps to which each map's warp portals lead. Maps without such portals have no entry.
  package var neighbours: [MapName: Set<MapName>] = [:]
  /// The operator's patterns of files to leave out, kept for the next file list. Clients do not get them.
  package var exclusions: [String] = []

  package init() {}

  /// Whether text has no control characters and fits behind a length byte.
  package static func isShortLine(_ text: String) -> Bool {
    text.utf8.count <= contactLimit
      && !text.unicodeScalars.contains { $0.value < 0x20 || (0x7f...0x9f).contains($0.value) }
  }

  /// The bytes that a file takes in the list.
  package static func listSize(ofPath path: String) -> Int { 1 + path.utf8.count + 8 + Digest.size }

  package var totalFileSize: UInt64 { files.reduce(0) { $0 + min($1.size, .max - $0) } }

  package var neighbourCount: Int { neighbours.values.reduce(0) { $0 + $1.count } }

  private var fileListSize: Int { files.reduce(0) { $0 + Self.listSize(ofPath: $1.path) } }

  func isValid(in world: World) -> Bool {
    let hasValidFiles =
      files.count <= Self.fileLimit && fileListSize <= Self.fileListSizeLimit
      && files.allSatisfy { ClientFile.problem(ofPath: $0.path) == nil }
      && zip(files, files.dropFirst()).allSatisfy(ClientFile.precedes)
      && Set(files.map { ClientFile.lowercased($0.path) }).count == files.count
    let hasValidNeighbours = neighbours.allSatisfy { map, others in
      world.index(of: map) != nil && !others.isEmpty && others.allSatisfy { $0 != map && world.index(of: $0) != nil }
    }
    return hasValidFiles && hasValidNeighbours && Self.isShortLine(supportContact)
      && exclusions.count <= Self.exclusionLimit && exclusions.allSatisfy { !$0.isEmpty && Self.isShortLine($0) }
  }

  // MARK: Encoding in a world: the last three parts of the clients' document, then the exclusions

  func encodedSizeBound(mapCount: Int) -> Int {
    (1 + exclusions.count) * (1 + Self.contactLimit) + 20 + fileListSize + (mapCount + neighbourCount) * 2
  }

  /// The caller checks `isValid`.
  init(_ reader: inout Reader, maps: [WorldMap]) throws(WireError) {
    supportContact = try reader.shortUTF8()
    for _ in 0..<(try reader.count(atMost: Self.fileLimit)) {
      files.append(ClientFile(path: try reader.shortUTF8(), size: try reader.u64(), hash: try reader.digest()))
    }
    for map in maps {
      var last = -1
      for _ in 0..<(try reader.count(atMost: maps.count)) {
        let index = try reader.count(atMost: maps.count - 1)
        guard index > last else { throw .invalid }
        neighbours[map.name, default: []].insert(maps[index].name)
        last = index
      }
    }
    for _ in 0..<(try reader.count(atMost: Self.exclusionLimit)) { exclusions.append(try reader.shortUTF8()) }
  }

  func write(to writer: inout Writer, in world: World) {
    writePublicParts(to: &writer, in: world)
    writer.varint(UInt64(exclusions.count))
    for pattern in exclusions { writer.shortText(pattern) }
  }

  func writePublicParts(to writer: inout Writer, in world: World) {
    writer.shortText(supportContact)
    writer.varint(UInt64(files.count))
    for file in files {
      writer.shortText(file.path)
      writer.u64(file.size)
      writer.digest(file.hash)
    }
    for map in world.maps {
      let indices = (neighbours[map.name] ?? []).compactMap(world.index(of:)).sorted()
      writer.varint(UInt64(indices.count))
      for index in indices { writer.varint(UInt64(index)) }
    }
  }
}

extension Reader {
  fileprivate mutating func shortUTF8() throws(WireError) -> String {
    guard let text = String(validating: try shortText(), as: UTF8.self) else { throw .invalid }
    return text
  }
}
