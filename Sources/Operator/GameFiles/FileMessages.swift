package import Hashing
import Wire
import WorldData

/// A part of a file or of a signed release.
package struct FilePiece: Hashable, Sendable {
  /// Of all pieces in a message. Saves share the link, and wait for at most this much.
  package static let byteLimit: Int = 128 << 10
  package static let countLimit: Int = 128

  package let address: Digest
  package let offset: Int
  package let count: Int

  package init(address: Digest, offset: Int, count: Int) {
    (self.address, self.offset, self.count) = (address, offset, count)
  }
}

/// What a host tells the serving bridge about its files.
package struct FileProgress: Hashable, Sendable {
  package static let problemLimit: Int = 300

  package var receives: Bool
  package var world: UInt64 = 0
  package var release: UInt64 = 0
  package var fetchedBytes: UInt64 = 0
  package var wantedBytes: UInt64 = 0
  package var outdatedServers: UInt16 = 0
  /// Empty without a problem.
  package var problem: String = ""

  package init(receives: Bool) { self.receives = receives }
}

/// Messages between a host and the serving bridge. An answer repeats the number of its question.
package enum FileMessage: Hashable, Sendable {
  case progress(FileProgress)
  case wantRelease(number: UInt32, world: UInt64, rules: Digest)
  case wantPieces(number: UInt32, [FilePiece])
  /// The address and size of the signed release, which is fetched like a file.
  case release(number: UInt32, Digest, size: Int)
  /// All pieces, one after the other.
  case pieces(number: UInt32, [UInt8])
  case missing(number: UInt32)

  package var bytes: [UInt8] {
    let payload = if case .pieces(_, let content) = self { content.count } else { 8 << 10 }
    return written(payload + 5) { writer in
      func begin(_ kind: UInt8, _ number: UInt32) {
        writer.u8(kind)
        writer.u32(number)
      }
      switch self {
      case .progress(let progress):
        begin(1, 0)
        writer.u8(progress.receives ? 1 : 0)
        for value in [progress.world, progress.release, progress.fetchedBytes, progress.wantedBytes] {
          writer.u64(value)
        }
        writer.u16(progress.outdatedServers)
        writer.text(String(String.UnicodeScalarView(progress.problem.unicodeScalars.prefix(FileProgress.problemLimit))))
      case .wantRelease(let number, let world, let rules):
        begin(2, number)
        writer.u64(world)
        writer.digest(rules)
      case .wantPieces(let number, let pieces):
        begin(3, number)
        writer.varint(UInt64(pieces.count))
        for piece in pieces {
          writer.digest(piece.address)
          writer.varint(UInt64(piece.offset))
          writer.varint(UInt64(piece.count))
        }
      case .release(let number, let address, let size):
        begin(4, number)
        writer.digest(address)
        writer.varint(UInt64(size))
      case .pieces(let number, let content):
        begin(5, number)
        writer.append(content)
      case .missing(let number): begin(6, number)
      }
    }
  }

  package init?(_ bytes: [UInt8]) {
    guard let message = bytes.withUnsafeBytes({ try? FileMessage(parsing: $0) }) else { return nil }
    self = message
  }

  private init(parsing bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    let (kind, number) = (try reader.u8(), try reader.u32())
    switch kind {
    case 1:
      var progress = FileProgress(receives: try reader.u8() != 0)
      (progress.world, progress.release) = (try reader.u64(), try reader.u64())
      (progress.fetchedBytes, progress.wantedBytes) = (try reader.u64(), try reader.u64())
      progress.outdatedServers = try reader.u16()
      progress.problem = try reader.text(atMost: 4 * FileProgress.problemLimit)
      guard progress.problem.unicodeScalars.count <= FileProgress.problemLimit else { throw .tooLarge }
      self = .progress(progress)
    case 2: self = .wantRelease(number: number, world: try reader.u64(), rules: try reader.digest())
    case 3:
      var (pieces, room) = ([FilePiece](), FilePiece.byteLimit)
      for _ in 0..<(try reader.count(atMost: FilePiece.countLimit)) {
        let piece = FilePiece(
          address: try reader.digest(), offset: try reader.count(atMost: Release.fileSizeLimit),
          count: try reader.count(atMost: room))
        room -= piece.count
        pieces.append(piece)
      }
      self = .wantPieces(number: number, pieces)
    case 4:
      self = .release(number: number, try reader.digest(), size: try reader.count(atMost: SignedRelease.sizeLimit))
    case 5: self = .pieces(number: number, Array(try reader.take(min(reader.remaining, FilePiece.byteLimit))))
    case 6: self = .missing(number: number)
    default: throw .invalid
    }
    try reader.expectEnd()
  }
}
