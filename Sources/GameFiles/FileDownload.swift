package import Control
import Hashing

/// Cuts a list of files into requests, and puts the answers together. It does no I/O.
package struct FileDownload: Sendable {
  package let wantedBytes: Int
  package private(set) var fetchedBytes: Int = 0
  private var files: ArraySlice<Release.File>
  /// The beginning of the first file.
  private var partial: [UInt8] = []

  /// Files with equal content are fetched once.
  package init(_ wanted: [Release.File]) {
    var addresses: Set<Digest> = []
    files = wanted.filter { addresses.insert($0.address).inserted }[...]
    wantedBytes = files.reduce(0) { $0 + $1.size }
  }

  /// Empty when all files have arrived.
  package var nextPieces: [FilePiece] {
    var (pieces, room, offset) = ([FilePiece](), FilePiece.byteLimit, partial.count)
    for file in files.prefix(FilePiece.countLimit) where room > 0 {
      let count = min(room, file.size - offset)
      pieces.append(FilePiece(address: file.address, offset: offset, count: count))
      (room, offset) = (room - count, 0)
    }
    return pieces
  }

  /// Takes the answer to `nextPieces`, and returns the files that it completes, verified.
  package mutating func take(_ content: [UInt8]) throws(Fault) -> [(file: Release.File, content: [UInt8])] {
    let pieces = nextPieces
    guard content.count == pieces.reduce(0, { $0 + $1.count }) else {
      throw Fault(.releaseRefused, ["reason": "the bridge has sent other bytes than were asked for"])
    }
    var (rest, complete) = (content[...], [(file: Release.File, content: [UInt8])]())
    for piece in pieces {
      partial += rest.prefix(piece.count)
      rest = rest.dropFirst(piece.count)
      guard let file = files.first, partial.count == file.size else { break }
      guard Digest(ofFile: partial) == file.address else {
        throw Fault(.releaseRefused, ["reason": "the bridge's copy of \(file.path) is damaged"])
      }
      complete.append((file, partial))
      (files, partial) = (files.dropFirst(), [])
    }
    fetchedBytes += content.count
    return complete
  }
}
