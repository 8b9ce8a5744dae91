import Configuration
package import Control
import Glibc
package import KeyStore
package import SecureChannel
package import SharedBook
package import Wire

/// The entries of the book that commands read as files, also while no node runs. All methods block.
package struct BookFiles: Sendable {
  private static let renewals: String = BookKey.files + "renewals/"

  private let folder: NodeFolder
  private let network: NetworkID
  private let operators: [OperatorKey]

  package init(_ folder: NodeFolder, network: NetworkID, operators: [OperatorKey]) {
    (self.folder, self.network, self.operators) = (folder, network, operators)
  }

  /// Returns whether the file has changed.
  package func writeSettings(of book: Book) throws(Fault) -> Bool {
    let lines: [[UInt8]] = book.values(under: BookKey.settings).compactMap { path, value in
      guard Schema.setting(path)?.isShared == true, !value.contains(where: { $0 < 0x20 }) else { return nil }
      return Array("\(path): ".utf8) + value + [0x0a]
    }
    let head: String = "// The node writes this file. Use `mesh-ctl config set` and `config unset`.\n"
    let content: [UInt8] = lines.isEmpty ? [] : Array(head.utf8) + lines.joined()
    let path: String = "\(folder.data)/\(SettingsReader.sharedFile)"
    guard content != (try? BookFiles.read(path)) ?? [] else { return false }
    try BookFiles.write(content, to: path)
    return true
  }

  /// Writes the keys folder's files that are missing or that have changed in the book. Returns those that a command has
  /// changed, stamped with the time of the change.
  ///
  /// - Parameter earlier: the book as it was last written.
  package func exchangeKeys(with book: Book, after earlier: Book) throws(Fault) -> [Book.Entry] {
    var keys: Set<String> = Set(book.entries(under: BookKey.files).map(\.key) + [BookKey.operatorKey])
    for prefix in [BookFiles.renewals, BookKey.shardSecrets] where PrivateFile.exists(path(of: prefix)) {
      keys.formUnion(try FolderWalk.names(in: path(of: prefix)).map { prefix + $0 })
    }
    var changes: [Book.Entry] = []
    for key in keys.sorted() {
      guard let isChange = changeTest(for: key, in: book) else { continue }
      let isOperatorKey: Bool = key == BookKey.operatorKey
      let (path, wanted): (String, [UInt8]) = (path(of: key), book[key] ?? [])
      let found: [UInt8]? = try BookFiles.read(path)
      guard found ?? [] != wanted else { continue }
      if let found, book[key] == earlier[key], isChange(found) {
        changes.append(Book.Entry(key: key, stamp: BookFiles.changeTime(of: path), value: found))
      } else if isOperatorKey, let found, found != earlier[key] {
        // It may be another network's only key.
        if wanted.isEmpty { continue }
        try PrivateFile.replace("\(path).\(BookFiles.changeTime(of: path))", with: found)
        try BookFiles.write(wanted, to: path)
      } else {
        try BookFiles.write(wanted, to: path)
      }
    }
    return changes
  }

  private func path(of key: String) -> String { "\(folder.keys)/\(key.dropFirst(BookKey.files.count))" }

  /// Tells whether a file's content may replace the book's. Nil for a key that names no file of ours.
  private func changeTest(for key: String, in book: Book) -> (([UInt8]) -> Bool)? {
    if key == BookKey.operatorKey { return { book[key] == nil && isOurKey($0) } }
    if key.hasPrefix(BookFiles.renewals), HostID(String(key.dropFirst(BookFiles.renewals.count))) != nil {
      return areOurs
    }
    let name: Substring = key.dropFirst(BookKey.shardSecrets.count)
    guard key.hasPrefix(BookKey.shardSecrets), UInt64(name, radix: 16) != nil else { return nil }
    return { ShardSecretBook.isSecret($0, named: name) }
  }

  private func isOurKey(_ content: [UInt8]) -> Bool {
    content.withUnsafeBytes { try? OperatorFile.publicKey(of: $0) }.map(operators.contains) ?? false
  }

  private func areOurs(_ certificates: [UInt8]) -> Bool {
    stride(from: 0, to: certificates.count, by: Certificate.size).allSatisfy { start in
      certificates[start...].prefix(Certificate.size).withUnsafeBytes { try? Certificate($0) }?.network == network
    }
  }

  private static func read(_ path: String) throws(Fault) -> [UInt8]? {
    try PrivateFile.read(path, limit: Book.Entry.valueLimit) { [UInt8]($0) }
  }

  private static func write(_ content: [UInt8], to path: String) throws(Fault) {
    guard content.isEmpty else {
      try PrivateFile.makeFolder(PrivateFile.folder(of: path))
      return try PrivateFile.replace(path, with: content)
    }
    guard unlink(path) == 0 else { throw .unwritable(path) }
    try PrivateFile.makeDurable(PrivateFile.folder(of: path))
  }

  private static func changeTime(of path: String) -> UInt64 {
    var status = stat()
    return stat(path, &status) == 0 ? UInt64(clamping: status.st_mtim.tv_sec) * 1_000 : 0
  }
}
