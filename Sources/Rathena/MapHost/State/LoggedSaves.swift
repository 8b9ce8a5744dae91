import RathenaProtocol
import Wire

/// Writes the outbox's large saves into a shard's state as differences, and reads them back.
///
/// A save's entry `@diff/ID` holds the ID of its base (24 bytes) and a `SaveDifference`. The entry `@base/ID` holds an
/// earlier save of the same series, as its difference from nothing. An ID is a `SaveKey` without the prefix.
package struct LoggedSaves {
  package static let differencePrefix: [UInt8] = Array("@diff/".utf8)
  package static let basePrefix: [UInt8] = Array("@base/".utf8)
  /// Status, inventory, cart and storage of a thousand players.
  private static let baseLimit: Int = 4_096
  private static let idSize: Int = SaveKey.size - SaveKey.prefix.count

  package typealias Write = (key: [UInt8], value: [UInt8]?)
  private typealias ID = [UInt8]

  private struct Base {
    let id: ID
    let packed: [UInt8]
    let storedSize: Int
    var lastUse: UInt64
  }

  /// The base that new saves of each series refer to.
  private var current: [SaveSeries: Base] = [:]
  /// For each stored base: its saves, plus one while it is current.
  private var references: [ID: Int] = [:]
  private var baseOfSave: [ID: ID] = [:]
  private var uses: UInt64 = 0

  package init() {}

  /// Expands what earlier owners have written.
  ///
  /// - Returns: the saves as the outbox would have logged them whole, the keys of unused entries, and the number of saves that
  ///   could not be read.
  package mutating func recover(differences: [(key: [UInt8], value: [UInt8])], bases: [(key: [UInt8], value: [UInt8])])
    -> (saves: [(key: [UInt8], value: [UInt8])], erased: [[UInt8]], unreadable: Int)
  {
    var stored: [ID: [UInt8]] = [:]
    for (key, value) in bases { stored[Array(key.dropFirst(LoggedSaves.basePrefix.count))] = value }
    var (saves, erased): ([(key: [UInt8], value: [UInt8])], [[UInt8]]) = ([], [])
    var room = SaveOutbox.bytesLimit
    for (key, value) in differences {
      let (id, baseID) = (
        Array(key.dropFirst(LoggedSaves.differencePrefix.count)), Array(value.prefix(LoggedSaves.idSize))
      )
      guard id.count == LoggedSaves.idSize, room > 0,
        let base = stored[baseID]?.withUnsafeBytes({ try? SaveDifference.apply($0, to: []) }),
        let save = value.dropFirst(LoggedSaves.idSize).withUnsafeBytes({ try? SaveDifference.apply($0, to: base) })
      else {
        erased.append(key)
        continue
      }
      room -= save.count
      if baseOfSave.updateValue(baseID, forKey: id) == nil { references[baseID, default: 0] += 1 }
      saves.append((SaveKey.prefix + id, save))
    }
    let unused = bases.map(\.key).filter { references[Array($0.dropFirst(LoggedSaves.basePrefix.count))] == nil }
    return (saves, erased + unused, erased.count)
  }

  /// The writes for one write of the outbox.
  package mutating func translate(_ write: Write) -> [Write] {
    let id = Array(write.key.dropFirst(SaveKey.prefix.count))
    guard let save = write.value else {
      guard let base = baseOfSave.removeValue(forKey: id) else { return [write] }
      return [(LoggedSaves.differencePrefix + id, nil)] + release(base)
    }
    guard let series = save.withUnsafeBytes(SaveSeries.init) else { return [write] }
    uses += 1
    var writes: [Write] = []
    var difference = save.withUnsafeBytes { bytes in current[series].map { SaveDifference.between($0.packed, bytes) } }
    if difference?.count ?? .max > max(128, (current[series]?.storedSize ?? 0) / 2) {
      let stored = save.withUnsafeBytes { SaveDifference.between([], $0) }
      writes = [(LoggedSaves.basePrefix + id, stored)] + retire(series) + makeRoom()
      current[series] = Base(id: id, packed: save, storedSize: stored.count, lastUse: uses)
      references[id] = 1
      difference = save.withUnsafeBytes { SaveDifference.between(save, $0) }
    }
    guard let base = current[series]?.id, let difference else { preconditionFailure("a series has just got its base") }
    current[series]?.lastUse = uses
    references[base, default: 0] += 1
    baseOfSave[id] = base
    return writes + [(LoggedSaves.differencePrefix + id, base + difference)]
  }

  /// Later saves get new bases. The old ones are erased with their last saves.
  package mutating func retireAll() -> [Write] {
    current.sorted { $0.value.lastUse < $1.value.lastUse }.flatMap { retire($0.key) }
  }

  private mutating func makeRoom() -> [Write] {
    guard current.count >= LoggedSaves.baseLimit else { return [] }
    return current.sorted { $0.value.lastUse < $1.value.lastUse }.prefix(LoggedSaves.baseLimit / 8).flatMap {
      retire($0.key)
    }
  }

  private mutating func retire(_ series: SaveSeries) -> [Write] {
    current.removeValue(forKey: series).map { release($0.id) } ?? []
  }

  private mutating func release(_ base: ID) -> [Write] {
    references[base]? -= 1
    guard references[base] == 0 else { return [] }
    references[base] = nil
    return [(LoggedSaves.basePrefix + base, nil)]
  }
}
