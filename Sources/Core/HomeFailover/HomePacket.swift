package import Wire

/// What a tunnel between two home hosts leads to.
package enum TunnelService: UInt8, CaseIterable, Sendable {
  case replication = 1
  case clone, files, sql, login, web
}

/// From one host's `mesh-home` to another's. Packets arrive in order, and are lost only together with a link.
package struct HomePacket: Hashable, Sendable {
  package enum Body: Hashable, Sendable {
    case report(ReplicaReport)
    /// `address`: of a player at a login door.
    case open(tunnel: UInt64, TunnelService, term: UInt32, address: UInt32)
    /// `offset`: how many bytes have been sent before, which reveals a gap.
    case data(tunnel: UInt64, offset: UInt64, [UInt8])
    /// The receiver has passed this many more bytes on. The first credit answers `open`.
    case credit(tunnel: UInt64, UInt32)
    case end(tunnel: UInt64, offset: UInt64)
    case reset(tunnel: UInt64)
    /// Release 0.5.0 sends none, and ignores them.
    case facts(HostFacts)
  }

  package static let dataLimit: Int = 32 << 10

  /// Hosts of different charters ignore each other.
  package let charter: UInt64
  /// Changes when the sender restarts.
  package let instance: UInt64
  package let body: Body

  package init(charter: UInt64, instance: UInt64, _ body: Body) {
    (self.charter, self.instance, self.body) = (charter, instance, body)
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decodedWhole { reader throws(WireError) in
      try HomePacket(charter: reader.u64(), instance: reader.u64(), HomePacket.body(&reader))
    }
  }

  private static func body(_ reader: inout Reader) throws(WireError) -> Body {
    switch try reader.u8() {
    case 1: return .report(try ReplicaReport(from: &reader))
    case 2:
      let tunnel = try reader.u64()
      guard let service = TunnelService(rawValue: try reader.u8()) else { throw .invalid }
      return try .open(tunnel: tunnel, service, term: reader.u32(), address: reader.u32())
    case 3: return try .data(tunnel: reader.u64(), offset: reader.u64(), reader.restAsBytes())
    case 4: return try .credit(tunnel: reader.u64(), reader.u32())
    case 5: return try .end(tunnel: reader.u64(), offset: reader.u64())
    case 6: return .reset(tunnel: try reader.u64())
    case 7: return .facts(try HostFacts(from: &reader))
    default: throw .invalid
    }
  }

  package var bytes: [UInt8] {
    var bytes = little(charter, instance)
    switch body {
    case .report(let report): bytes += [1] + report.bytes
    case .open(let tunnel, let service, let term, let address):
      bytes += [2] + little(tunnel) + [service.rawValue] + little(term, address)
    case .data(let tunnel, let offset, let data): bytes += [3] + little(tunnel, offset) + data
    case .credit(let tunnel, let count): bytes += [4] + little(tunnel) + little(count)
    case .end(let tunnel, let offset): bytes += [5] + little(tunnel, offset)
    case .reset(let tunnel): bytes += [6] + little(tunnel)
    case .facts(let facts): bytes += [7] + facts.bytes
    }
    return bytes
  }
}

extension Promise {
  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decodedWhole { reader throws(WireError) in try Promise(from: &reader) }
  }

  fileprivate init(from reader: inout Reader) throws(WireError) {
    try self.init(epoch: reader.u64(), term: reader.u32(), owner: reader.hostID())
  }

  package var bytes: [UInt8] { little(epoch) + little(term) + little(owner.rawValue) }
}

extension ReplicaReport {
  fileprivate init(from reader: inout Reader) throws(WireError) {
    let (canServe, promise) = try (reader.flag(), reader.flag() ? Promise(from: &reader) : nil)
    let state: State
    switch try reader.u8() {
    case 0: state = .unavailable
    case 1: state = .empty
    case 2: state = .cloning
    case 3:
      let isExact = try reader.flag()
      state = .sealed(SealedLog(try reader.position(), isExact: isExact))
    case 4: state = .following(try reader.u64())
    case 5:
      let sequence = try reader.u64()
      state = .primary(base: try reader.position(), sequence: sequence)
    default: throw .invalid
    }
    self.init(promise: promise, state: state, canServe: canServe)
  }

  fileprivate var bytes: [UInt8] {
    let head: [UInt8] = [canServe ? 1 : 0] + (promise.map { [1] + $0.bytes } ?? [0])
    switch state {
    case .unavailable: return head + [0]
    case .empty: return head + [1]
    case .cloning: return head + [2]
    case .sealed(let log): return head + [3, log.isExact ? 1 : 0] + Array(log.position.description.utf8)
    case .following(let sequence): return head + [4] + little(sequence)
    case .primary(let base, let sequence): return head + [5] + little(sequence) + Array(base.description.utf8)
    }
  }
}
