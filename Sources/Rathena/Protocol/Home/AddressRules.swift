package import Wire

/// The IP rules of rAthena's `conf/packet_athena.conf`, which doors apply in place of its servers.
package struct AddressRules: Hashable, Sendable {
  package enum Order: UInt8, Sendable {
    case denyAllow, allowDeny, mutualFailure
    /// `enable_ip_rules: no`, which also switches off rAthena's flood guard.
    case disabled
  }

  package enum Verdict: Sendable {
    case refused
    case accepted
    /// Accepted however often it connects.
    case exempt
  }

  /// A mask need not be a prefix. The mask 0 is `all`.
  package struct Range: Hashable, Sendable {
    let address: UInt32
    let mask: UInt32

    package init(address: UInt32, mask: UInt32) {
      self.address = address
      self.mask = mask
    }

    fileprivate func contains(_ peer: Endpoint) -> Bool {
      mask == 0 || peer.isIPv4 && (peer.ipv4 ^ address) & mask == 0
    }
  }

  /// Of each list. A door compares every new connection with all entries.
  package static let limit: Int = 8_192

  package var order: Order = .denyAllow
  package var allowed: [Range] = []
  package var denied: [Range] = []
  /// Pandas's `health` lines, which outrank the other lists.
  package var monitors: [Range] = []

  package init() {}

  package var isWithinLimit: Bool { [allowed, denied, monitors].allSatisfy { $0.count <= AddressRules.limit } }

  /// Loopback is always accepted and never exempt: the mesh's own lines in that file are about it.
  package func verdict(for peer: Endpoint) -> Verdict {
    guard peer.reach != .loopback else { return .accepted }
    func isIn(_ list: [Range]) -> Bool { list.contains { $0.contains(peer) } }
    if isIn(monitors) { return .exempt }
    return switch order {
    case .disabled: .exempt
    case .denyAllow: isIn(denied) ? .refused : isIn(allowed) ? .exempt : .accepted
    case .allowDeny: isIn(allowed) ? .exempt : isIn(denied) ? .refused : .accepted
    case .mutualFailure: isIn(allowed) && !isIn(denied) ? .exempt : .refused
    }
  }

  /// Whether an `allow` line other than `all` covers the address.
  package func names(ipv4: UInt32) -> Bool { allowed.contains { $0.mask != 0 && ($0.address ^ ipv4) & $0.mask == 0 } }

  /// Whether only listed addresses get in.
  package var refusesStrangers: Bool {
    order == .mutualFailure && !allowed.contains { $0.mask == 0 }
      || order == .allowDeny && denied.contains { $0.mask == 0 }
  }

  var sizeLimit: Int { 10 + 8 * (allowed.count + denied.count + monitors.count) }

  init(from reader: inout Reader) throws(WireError) {
    guard let order = Order(rawValue: try reader.u8()) else { throw .invalid }
    self.order = order
    func list() throws(WireError) -> [Range] {
      try (0..<reader.count(atMost: AddressRules.limit)).map { _ throws(WireError) in
        try Range(address: reader.u32(), mask: reader.u32())
      }
    }
    allowed = try list()
    denied = try list()
    monitors = try list()
  }

  func write(into writer: inout Writer) {
    assert(isWithinLimit)
    writer.u8(order.rawValue)
    for list in [allowed, denied, monitors] {
      writer.varint(UInt64(list.count))
      for range in list {
        writer.u32(range.address)
        writer.u32(range.mask)
      }
    }
  }
}
