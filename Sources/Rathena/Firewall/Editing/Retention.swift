package import Wire

/// Which versions of a character the history keeps.
///
/// A host can save a character as often as it likes. That pushes out only recent versions: the state in which the character
/// came to the host stays.
package enum Retention {
  package struct Entry: Hashable, Sendable {
    package let kind: CharacterVersion.Kind
    package let at: UInt64
    package let host: HostID?

    package init(kind: CharacterVersion.Kind, at: UInt64, host: HostID?) {
      self.kind = kind
      self.at = at
      self.host = host
    }
  }

  package static let recent: Int = 24
  /// The first version of each hour at each host.
  package static let hourly: Int = 64
  /// The last version at each host, so that no host's part is forgotten.
  package static let hosts: Int = 24
  package static let edits: Int = 16
  package static let limit: Int = recent + hourly + hosts + edits

  private struct Hour: Hashable {
    let host: HostID
    let hour: UInt64
  }

  /// The indices to keep, ascending, of entries that are oldest first.
  package static func kept(of entries: [Entry]) -> [Int] {
    var (hours, seen) = (Set<Hour>(), Set<HostID>())
    let firsts = entries.indices.filter { index in
      entries[index].host.map {
        hours.insert(Hour(host: $0, hour: entries[index].at / Nanoseconds.seconds(3_600))).inserted
      } ?? false
    }
    let lasts = entries.indices.reversed().filter { index in
      entries[index].host.map { seen.insert($0).inserted } ?? false
    }
    let edited = entries.indices.filter { entries[$0].kind != .entry && entries[$0].kind != .save }
    return Set(entries.indices.suffix(recent)).union(firsts.suffix(hourly)).union(lasts.prefix(hosts)).union(
      edited.suffix(edits)
    ).sorted()
  }

  /// The first and last versions from `host` since a time, and the last state that the host had no part in since then.
  package static func touch(by host: HostID, since: UInt64, in entries: [Entry]) -> (
    first: Int, last: Int, before: Int?
  )? {
    func isTouch(_ entry: Entry) -> Bool {
      entry.host == host && entry.at >= since && (entry.kind == .entry || entry.kind == .save)
    }
    guard let first = entries.firstIndex(where: isTouch), let last = entries.lastIndex(where: isTouch) else {
      return nil
    }
    return (first, last, entries[first].kind == .entry ? first : entries[..<first].lastIndex { $0.kind != .held })
  }
}
