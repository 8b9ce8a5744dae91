import Wire

// A world's section of call sites is a sequence of:
//
// {file (text), line (varint), flags 1 (1 approved, 2 runs on a standby, 4 has a template), template or reason (text),
//  shards: count (varint), ids 8 each, ascending}
//
// The cause of a site that is no query is written as a reason after "class 0: ".

extension CallSite {
  /// Of all sites of a world together, in bytes.
  package static let totalSizeLimit: Int = 384 << 10

  private static let causeMark: String = "class 0: "

  package var encodedSizeBound: Int {
    let size = 24 + place.file.utf8.count + 8 * shards.count
    switch form {
    case .template(let template): return size + template.encodedSizeBound
    case .unapprovable(let reason): return size + reason.utf8.count
    case .trusted(let cause): return size + Self.causeMark.utf8.count + cause.utf8.count
    }
  }

  fileprivate func write(to writer: inout Writer) {
    writer.text(place.file)
    writer.varint(UInt64(place.line))
    writer.u8((isApproved ? 1 : 0) | (runsOnStandby ? 2 : 0) | (template == nil ? 0 : 4))
    switch form {
    case .template(let template): template.write(to: &writer)
    case .unapprovable(let reason): writer.text(reason)
    case .trusted(let cause): writer.text(Self.causeMark + cause)
    }
    writer.varint(UInt64(shards.count))
    for shard in shards.sorted() { writer.shardID(shard) }
  }

  package static func decode(_ bytes: UnsafeRawBufferPointer) throws -> [CallSite] {
    var (reader, sites) = (Reader(bytes), [CallSite]())
    while !reader.isAtEnd {
      let place = try MapList.Place(file: reader.text(atMost: totalSizeLimit), line: reader.count(atMost: 1 << 30))
      let flags = try reader.u8()
      let form: Form =
        try flags & 4 != 0 ? .template(SQLTemplate(&reader)) : form(reason: reader.text(atMost: totalSizeLimit))
      var site = CallSite(at: place, form, isApproved: flags & 1 != 0)
      site.runsOnStandby = flags & 2 != 0
      for _ in 0..<(try reader.count(atMost: World.mapLimit)) { site.shards.insert(try reader.shardID()) }
      sites.append(site)
    }
    return sites
  }

  private static func form(reason: String) -> Form {
    guard reason.utf8.starts(with: causeMark.utf8) else { return .unapprovable(reason: reason) }
    return .trusted(cause: String(decoding: reason.utf8.dropFirst(causeMark.utf8.count), as: UTF8.self))
  }

  package static func encode(_ sites: [CallSite]) -> [UInt8] {
    written(sites.reduce(0) { $0 + $1.encodedSizeBound }) { for site in sites { site.write(to: &$0) } }
  }
}
