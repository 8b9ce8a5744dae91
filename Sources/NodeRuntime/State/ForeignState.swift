package import Wire

extension StateEnvelope {
  /// The content of a file in a backup, whichever host has written it. Nil if it is damaged.
  package static func open(_ file: StateFile, _ bytes: [UInt8]) -> (owner: HostID, content: [UInt8])? {
    bytes.withUnsafeBytes { bytes in
      var owner = HostID(rawValue: 0)
      do throws(Damage) {
        return (owner, try unwrap(file, of: owner, bytes))
      } catch {
        if case .ofAnotherHost(let host) = error { owner = host }
        return (try? unwrap(file, of: owner, bytes)).map { (owner, $0) }
      }
    }
  }
}
