package import Wire

/// The successive saves of one part of a character: its status (2b01) or one of its item lists (308b). These saves are
/// large and differ little from one to the next.
package struct SaveSeries: Hashable, Sendable {
  /// Larger saves are sent whole, which bounds the memory for earlier saves.
  package static let sizeLimit: Int = 24 << 10

  package let character: UInt32
  /// 0 for the status, otherwise the kind of item list.
  package let part: UInt8

  /// Nil for other frames. `packed` is a frame without its trailing zeros.
  package init?(_ packed: UnsafeRawBufferPointer) {
    guard packed.count <= SaveSeries.sizeLimit else { return nil }
    var reader = Reader(packed)
    guard let command = try? reader.u16(), command == Command.saveCharacter || command == Command.saveStorage,
      (try? reader.u16()) != nil, let part = command == Command.saveStorage ? try? reader.u8() : 0,
      (try? reader.u32()) != nil, let character = try? reader.u32()
    else { return nil }
    self.init(character: character, part: part)
  }

  package init(character: UInt32, part: UInt8) {
    self.character = character
    self.part = part
  }
}

/// Turns one byte string into another: the new length, then runs of {bytes to keep, byte count, new bytes}. Numbers are
/// varints. The old string counts as followed by zeros.
package enum SaveDifference {
  /// A shorter stretch of equal bytes costs less inside a run than a new run does.
  private static let shortestGap: Int = 3

  package static func between(_ old: [UInt8], _ new: UnsafeRawBufferPointer) -> [UInt8] {
    old.withUnsafeBytes { old in
      func isSame(_ index: Int) -> Bool { new[index] == (index < old.count ? old[index] : 0) }
      return written(2 * new.count + 16) { writer in
        writer.varint(UInt64(new.count))
        var (done, start) = (0, 0)
        while start < new.count {
          if start + 8 <= min(old.count, new.count),
            old.loadUnaligned(fromByteOffset: start, as: UInt64.self)
              == new.loadUnaligned(fromByteOffset: start, as: UInt64.self)
          {
            start += 8
          } else if isSame(start) {
            start += 1
          } else {
            var (end, next) = (start + 1, start + 1)
            while next < new.count, next - end < shortestGap {
              if !isSame(next) { end = next + 1 }
              next += 1
            }
            writer.varint(UInt64(start - done))
            writer.varint(UInt64(end - start))
            writer.append(UnsafeRawBufferPointer(rebasing: new[start..<end]))
            (done, start) = (end, end)
          }
        }
      }
    }
  }

  package static func apply(_ difference: UnsafeRawBufferPointer, to old: [UInt8]) throws(WireError) -> [UInt8] {
    var reader = Reader(difference)
    let size = try reader.count(atMost: FrameTable.largest)
    var new = Array(old.prefix(size))
    new += repeatElement(0, count: size - new.count)
    var place = 0
    while !reader.isAtEnd {
      place += try reader.count(atMost: size - place)
      let run = try reader.take(try reader.count(atMost: size - place))
      new.replaceSubrange(place..<place + run.count, with: run)
      place += run.count
    }
    return new
  }
}

/// A save as its difference from an earlier save on the same link.
package struct SaveUpdate {
  package let series: SaveSeries
  /// Rises with each update on the link, from 1.
  package let number: UInt32
  /// The update that the difference applies to, or 0 for none.
  package let base: UInt32
  package let difference: UnsafeRawBufferPointer

  package init(series: SaveSeries, number: UInt32, base: UInt32, difference: UnsafeRawBufferPointer) {
    self.series = series
    self.number = number
    self.base = base
    self.difference = difference
  }
}

/// The latest save of each series on a link between a host and the bridge. Both ends keep one and change it alike.
package struct SaveHistory {
  private var saves: NewestEntries<SaveSeries, (number: UInt32, packed: [UInt8])> = NewestEntries(atLeast: 2_048)
  private var lastNumber: UInt32 = 0

  package init() {}

  /// False, without calling `send`, for a frame that must be sent whole.
  package mutating func encode(_ frame: UnsafeRawBufferPointer, send: (SaveUpdate) -> Void) -> Bool {
    let packed = frame.withoutZerosAtEnd(keeping: Frame.variableHeader)
    guard let series = SaveSeries(packed) else { return false }
    lastNumber = lastNumber == .max ? 1 : lastNumber + 1
    let base = saves[series]
    SaveDifference.between(base?.packed ?? [], packed).withUnsafeBytes {
      send(SaveUpdate(series: series, number: lastNumber, base: base?.number ?? 0, difference: $0))
    }
    saves.set((lastNumber, [UInt8](packed)), for: series)
    return true
  }

  /// The whole frame.
  /// - Throws: `invalid` when this end does not have the update's base.
  package mutating func decode(_ update: SaveUpdate) throws(WireError) -> [UInt8] {
    let base = update.base == 0 ? nil : saves[update.series]
    guard update.base == base?.number ?? 0 else { throw .invalid }
    let packed = try SaveDifference.apply(update.difference, to: base?.packed ?? [])
    let frame = packed.withUnsafeBytes { bytes in
      SaveSeries(bytes) == update.series ? try? PackedFrame(stored: bytes, table: .toCharServer) : nil
    }
    guard let frame else { throw .invalid }
    saves.set((update.number, packed), for: update.series)
    return written(frame.frameSize) { frame.write(into: &$0) }
  }
}
