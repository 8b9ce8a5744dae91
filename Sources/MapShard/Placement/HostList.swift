/// The hosts of a replica list by index in the `HostTable`, without a heap: a placement draws thousands.
struct HostList: RandomAccessCollection {
  /// Room for `Record.membersLimit` indices below `PlacementView.hostsLimit`.
  private var hosts = SIMD8<UInt16>()
  private(set) var endIndex = 0
  var startIndex: Int { 0 }

  subscript(position: Int) -> Int { Int(hosts[position]) }

  mutating func append(_ host: Int) {
    hosts[endIndex] = UInt16(host)
    endIndex += 1
  }

  mutating func prepend(_ host: Int) {
    let others = self
    endIndex = 0
    append(host)
    for other in others { append(other) }
  }

  mutating func removeLast() { endIndex -= 1 }
}
