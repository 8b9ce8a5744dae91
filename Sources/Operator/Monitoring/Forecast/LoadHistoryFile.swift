import Hashing
import Wire

/// The stored form of a `LoadHistory`.
///
/// Layout: {"meshload", version 2, count 2, per hour {hour 4, players 4, cores 4, memory 4, count 2, per host {id 8,
/// cpu 2, memory 2, round trip 2}}, BLAKE2b 32}. Totals are 32-bit floats. A host's figures are in units of 1/10,000,
/// of a whole or of a second. All bits set means unknown.
package enum LoadHistoryFile {
  package enum Problem: Error, Equatable {
    case damaged
    case newer(version: Int)
  }

  package static let sizeLimit: Int = size(hours: LoadHistory.limit, hosts: LoadHistory.limit * RecentLoad.hostLimit)
  private static let magic: [UInt8] = Array("meshload".utf8)
  private static let version: UInt16 = 1
  private static let unit: Float = 10_000

  package static func encode(_ history: LoadHistory) -> [UInt8] {
    let hosts = history.hours.reduce(0) { $0 + $1.hosts.count }
    let body = written(size(hours: history.hours.count, hosts: hosts)) { writer in
      writer.append(magic)
      writer.u16(version)
      writer.u16(UInt16(history.hours.count))
      for record in history.hours {
        writer.u32(UInt32(clamping: record.hour))
        for total in [record.players, record.cores, record.memoryBytes] { writer.u32(total?.bitPattern ?? .max) }
        writer.u16(UInt16(record.hosts.count))
        for host in record.hosts {
          writer.hostID(host.id)
          writer.u16(code(host.cpu))
          writer.u16(code(host.memory))
          writer.u16(code(host.rtt))
        }
      }
    }
    return sealed(body)
  }

  /// Appends the checksum.
  package static func sealed(_ body: [UInt8]) -> [UInt8] {
    body + body.withUnsafeBytes { Digest(of: $0) }.withBytes { [UInt8]($0) }
  }

  package static func decode(_ bytes: UnsafeRawBufferPointer) throws(Problem) -> LoadHistory {
    var head = Reader(bytes)
    guard (try? head.take(magic.count))?.elementsEqual(magic) == true, let found = try? head.u16() else {
      throw .damaged
    }
    guard found <= version else { throw .newer(version: Int(found)) }
    guard found == version, head.remaining >= Digest.size else { throw .damaged }
    let body = UnsafeRawBufferPointer(rebasing: bytes.dropLast(Digest.size))
    var reader = Reader(UnsafeRawBufferPointer(rebasing: body[head.offset...]))
    guard Digest(bytes: UnsafeRawBufferPointer(rebasing: bytes.suffix(Digest.size))) == Digest(of: body),
      let hours = try? hours(&reader)
    else { throw .damaged }
    return LoadHistory(sorted: hours)
  }

  private static func hours(_ reader: inout Reader) throws(WireError) -> [LoadHour] {
    let count = Int(try reader.u16())
    guard count <= LoadHistory.limit else { throw .tooLarge }
    var hours: [LoadHour] = []
    for _ in 0..<count {
      var record = try LoadHour(
        hour: Int(reader.u32()), players: total(reader.u32()), cores: total(reader.u32()),
        memoryBytes: total(reader.u32()), hosts: [])
      let hosts = Int(try reader.u16())
      guard hosts <= RecentLoad.hostLimit, record.hour > hours.last?.hour ?? -1 else { throw .invalid }
      record.hosts.reserveCapacity(hosts)
      for _ in 0..<hosts {
        try record.hosts.append(
          LoadHour.Host(
            id: reader.hostID(), cpu: figure(reader.u16()), memory: figure(reader.u16()), rtt: figure(reader.u16())))
      }
      hours.append(record)
    }
    try reader.expectEnd()
    return hours
  }

  private static func size(hours: Int, hosts: Int) -> Int { 12 + 18 * hours + 14 * hosts + Digest.size }

  private static func code(_ figure: Float?) -> UInt16 {
    guard let figure, figure >= 0 else { return .max }
    return UInt16(min((figure * unit).rounded(), Float(UInt16.max - 1)))
  }

  private static func figure(_ code: UInt16) -> Float? { code == .max ? nil : Float(code) / unit }

  private static func total(_ bits: UInt32) -> Float? {
    let value = Float(bitPattern: bits)
    return value.isFinite && value >= 0 ? value : nil
  }
}
