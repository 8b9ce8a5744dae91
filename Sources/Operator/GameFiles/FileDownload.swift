package import Control
import Hashing

/// Cuts a list of files into requests, and puts the answers together. It does no I/O.
package struct FileDownload: Sendable {
  package let wantedBytes: Int
  package private(set) var fetchedBytes: Int = 0
  private var files: ArraySlice<Release.File>
  /// The beginning of the first file. It stays in pieces, so that a copy of this value does not copy their bytes.
  private var partial: [ArraySlice<UInt8>] = []
  private var partialSize: Int = 0

  /// Files with equal content are fetched once.
  package init(_ wanted: [Release.File]) {
    var addresses: Set<Digest> = []
    files = wanted.filter { addresses.insert($0.address).inserted }[...]
    wantedBytes = files.reduce(0) { $0 + $1.size }
  }

  /// Empty when all files have arrived.
  package var nextPieces: [FilePiece] {
    var (pieces, room, offset) = ([FilePiece](), FilePiece.byteLimit, partialSize)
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
      partial.append(rest.prefix(piece.count))
      partialSize += piece.count
      rest = rest.dropFirst(piece.count)
      guard let file = files.first, partialSize == file.size else { break }
      var whole: [UInt8] = []
      whole.reserveCapacity(partialSize)
      for part in partial { whole += part }
      guard Digest(ofFile: whole) == file.address else {
        throw Fault(.releaseRefused, ["reason": "the bridge's copy of \(file.path) is damaged"])
      }
      complete.append((file, whole))
      (files, partial, partialSize) = (files.dropFirst(), [], 0)
    }
    fetchedBytes += content.count
    return complete
  }
}
