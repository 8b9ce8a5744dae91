import Hashing
package import NodeCore
package import SharedBook
package import Wire

/// The book's entries about the secret that encrypts the shards, and the steps that bring it into use.
///
/// 1. Once all class 0 hosts can keep a secret, the steward draws one.
/// 2. Each class 0 host confirms that its disk has it.
/// 3. When they all have, and every possible owner can read sealed values, the secret is in use for good.
package enum ShardSecretBook {
  /// What a class 0 host knows of the mesh.
  package struct Survey {
    package var isSteward: Bool = false
    /// The other class 0 hosts that are not known to be down.
    package var keepers: [HostID] = []
    package var hasMostVoters: Bool = true
    /// A volunteer who may own shards runs a release that cannot read sealed values.
    package var hasOldOwners: Bool = false

    package init() {}
  }

  /// Milliseconds for which such volunteers keep the values plain. They are refused afterwards, until they upgrade.
  package static let upgradeTime: UInt64 = 7 * 86_400_000

  /// The last part of a secret's key in the book, and its file's name.
  package static func name(of secret: [UInt8]) -> String {
    secret.withUnsafeBytes { String(Digest(of: $0).low, radix: 16) }
  }

  package static func isSecret(_ content: [UInt8], named name: some StringProtocol) -> Bool {
    content.count == ShardSecrets.size && self.name(of: content) == name
  }

  package static func secrets(in book: Book) -> ShardSecrets {
    let all: [[UInt8]] = book.values(under: BookKey.shardSecrets).map(\.value)
    let used: [[UInt8]] = all.filter { Array(name(of: $0).utf8) == book[BookKey.shardSecretInUse] }
    let shards: [ShardID] = book.values(under: BookKey.sealedShards).compactMap {
      UInt64($0.name, radix: 16).map(ShardID.init)
    }
    return ShardSecrets(
      secrets: used + all.filter { !used.contains($0) }, isInUse: !used.isEmpty, sealedShards: Set(shards))
  }

  package static func noteSealed(_ shard: ShardID, in book: inout Book, at milliseconds: UInt64) {
    let key: String = BookKey.sealedShards + shard.description
    if book[key] == nil { book.set(key, to: [1], at: milliseconds) }
  }

  /// Takes this host's next step, if one is due.
  ///
  /// - Parameters:
  ///   - book: this host's copy.
  ///   - filed: the book as this host's files have it.
  ///   - host: this host.
  ///   - survey: what it knows.
  ///   - milliseconds: the Unix time.
  ///   - draw: makes a secret.
  package static func advance(
    _ book: inout Book, filed: Book, on host: HostID, _ survey: Survey, at milliseconds: UInt64, draw: () -> [UInt8]
  ) {
    guard !secrets(in: book).isInUse else { return }
    guard let first = book.entries(under: BookKey.shardSecrets).first(where: { !$0.value.isEmpty }) else {
      guard survey.isSteward else { return }
      let secret: [UInt8] = draw()
      return book.set(BookKey.shardSecrets + name(of: secret), to: secret, at: milliseconds)
    }
    guard filed[first.key] != nil else { return }
    let name: [UInt8] = Array(name(of: first.value).utf8)
    func confirmation(by host: HostID) -> String { BookKey.shardSecretHolders + host.description }
    if book[confirmation(by: host)] != name { book.set(confirmation(by: host), to: name, at: milliseconds) }
    guard survey.hasMostVoters, survey.keepers.allSatisfy({ book[confirmation(by: $0)] == name }),
      !survey.hasOldOwners || milliseconds >= first.stamp + upgradeTime
    else { return }
    book.set(BookKey.shardSecretInUse, to: name, at: milliseconds)
  }
}
