package import Control
package import SecureChannel
package import Wire

/// Certificates that the operator has signed ahead, so that he need not come back each week.
///
/// `renewals/HOSTID` in the keys folder has those of one host, oldest first. The node there gives each to its host once it
/// has begun. Without the host's own keys they are worth nothing.
package struct PreparedRenewals: Sendable {
  /// So far ahead is signed, in seconds.
  package static let span: UInt64 = 365 * 86_400
  /// Certificates of one host; with lifetimes under six days they reach less far than a year.
  package static let limit = 256

  private let folder: String

  package init(_ folder: NodeFolder) { self.folder = folder.renewals }

  /// When the certificates begin that follow one of `start`. Each has three quarters of its life left when the next one
  /// begins: so long this machine, or the host, may be away.
  package static func starts(after start: UInt64, lifetime: UInt64) -> [UInt64] {
    let step = max(1, lifetime / 4)
    return (1...min(UInt64(limit - 1), span / step)).map { start + $0 * step }
  }

  /// The one in use and those that follow it take the place of what was signed for this host before; with an empty list
  /// nothing is left.
  package func save(_ certificates: [Certificate], of host: HostID) throws(Fault) {
    let path = path(of: host)
    // The node would restore a missing file from the shared book.
    try PrivateFile.makeFolder(folder)
    try certificates.flatMap(\.bytes).withUnsafeBytes { bytes in
      Result { () throws(Fault) in try PrivateFile.write(path, bytes, replacing: .always) }
    }.get()
  }

  package func certificates(of host: HostID) throws(Fault) -> [Certificate] {
    let path = path(of: host)
    let found = try PrivateFile.read(path, limit: PreparedRenewals.limit * Certificate.size) { bytes throws(Fault) in
      var certificates: [Certificate] = []
      for start in stride(from: 0, to: bytes.count, by: Certificate.size) {
        let end = min(start + Certificate.size, bytes.count)
        do throws(CertificateRefusal) {
          certificates.append(try Certificate(UnsafeRawBufferPointer(rebasing: bytes[start..<end])))
        } catch {
          throw Fault(.fileDamaged, ["file": path, "reason": error.cause], at: path)
        }
      }
      return certificates
    }
    return found ?? []
  }

  /// Whom this machine has admitted for good: the first certificate of each host for which some were signed ahead.
  package func admitted() throws(Fault) -> [Certificate] {
    var hosts: [HostID] = []
    try FolderWalk.read(
      [String(PrivateFile.name(of: folder))], of: PrivateFile.folder(of: folder), wants: { _ in true }
    ) { path, _ in
      if let host = HostID(String(PrivateFile.name(of: path))) { hosts.append(host) }
    }
    var found: [Certificate] = []
    for host in hosts {
      if let first = try certificates(of: host).first { found.append(first) }
    }
    return found
  }

  private func path(of host: HostID) -> String { "\(folder)/\(host)" }
}

extension PreparedRenewals {
  /// What there is for some hosts at one time.
  package struct Stock: Sendable {
    package var hosts: Set<HostID> = []
    /// Have begun, and are newer than what their hosts use.
    package var due: [Certificate] = []
    /// From the first certificate to the end of the last, of the host that runs out first. `nil`: nothing was signed ahead.
    package var times: ClosedRange<UInt64>?
    package var fault: Fault?

    package init() {}

    /// Less than a twelfth is left: a month of a year.
    package func isRunningOut(at seconds: UInt64) -> Bool {
      guard let times else { return false }
      return times.upperBound - min(times.upperBound, seconds) < (times.upperBound - times.lowerBound) / 12
    }
  }

  /// - Parameter starts: when the certificates begin that the hosts use, in Unix seconds.
  package func stock(for starts: [HostID: UInt64], at seconds: UInt64) -> Stock {
    var stock = Stock()
    stock.hosts = Set(starts.keys)
    for (host, start) in starts {
      do throws(Fault) {
        let certificates = try certificates(of: host)
        guard let first = certificates.first, let last = certificates.last, first.notBefore <= last.notAfter else {
          continue
        }
        if last.notAfter < stock.times?.upperBound ?? .max { stock.times = first.notBefore...last.notAfter }
        if let begun = certificates.last(where: { $0.notBefore <= seconds }), begun.notBefore > start {
          stock.due.append(begun)
        }
      } catch {
        stock.fault = error
      }
    }
    return stock
  }
}
