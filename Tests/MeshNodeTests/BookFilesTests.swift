import Foundation
import KeyStore
import MeshLab
import MeshNode
import NodeRuntime
import SharedBook
import Testing
import Wire

@Suite final class BookFilesTests {
  private let folder: NodeFolder
  private let scratch: String
  private let files: BookFiles
  private let name = "renewals/\(HostID(rawValue: 7))"
  private var key: String { BookKey.files + name }

  init() throws {
    scratch = try Lab.scratchFolder()
    folder = NodeFolder(scratch)
    files = BookFiles(folder, network: NetworkID(rawValue: 0x1234), operators: [])
    for path in [folder.data, folder.keys, folder.renewals] { try PrivateFile.makeFolder(path) }
  }

  deinit { Lab.removeScratch(scratch) }

  private func content(_ path: String) -> [UInt8]? { FileManager.default.contents(atPath: path).map(Array.init) }
  private func book(_ key: String, _ value: [UInt8]) -> Book { Book([Book.Entry(key: key, stamp: 1, value: value)]) }

  @Test func aFileFollowsTheBookUnlessACommandHasChangedIt() throws {
    let (first, second) = (TestCertificates.certificate(notBefore: 1), TestCertificates.certificate(notBefore: 2))
    let path = "\(folder.keys)/\(name)"
    #expect(try files.exchangeKeys(with: book(key, first), after: book(key, first)) == [] && content(path) == first)
    #expect(try files.exchangeKeys(with: book(key, second), after: book(key, first)) == [] && content(path) == second)
    for changed in [first + second, []] {
      try PrivateFile.replace(path, with: changed)
      #expect(try files.exchangeKeys(with: book(key, second), after: book(key, second)).map(\.value) == [changed])
    }
    try PrivateFile.replace(path, with: Array(first.dropLast()))
    #expect(try files.exchangeKeys(with: book(key, second), after: book(key, second)) == [] && content(path) == second)
    #expect(try files.exchangeKeys(with: book(key, []), after: book(key, second)) == [] && content(path) == nil)
  }

  @Test func aShardSecretSurvivesTheLossOfTheBookOrOfItsFile() throws {
    let secret = [UInt8](repeating: 3, count: 32)
    let key = BookKey.shardSecrets + ShardSecretBook.name(of: secret)
    let (path, whole) = ("\(folder.keys)/\(key.dropFirst(BookKey.files.count))", book(key, secret))
    #expect(try files.exchangeKeys(with: whole, after: whole) == [] && content(path) == secret)
    #expect(try files.exchangeKeys(with: Book(), after: Book()).map(\.value) == [secret])
    try PrivateFile.replace(path, with: [4] + secret.dropFirst())
    #expect(try files.exchangeKeys(with: whole, after: whole) == [] && content(path) == secret)
  }

  @Test func anotherNetworksOperatorKeyIsNeitherSpreadNorLost() throws {
    try PrivateFile.replace(folder.operatorKey, with: [9])
    #expect(try files.exchangeKeys(with: Book(), after: Book()) == [] && content(folder.operatorKey) == [9])
    #expect(try files.exchangeKeys(with: book(BookKey.operatorKey, [1]), after: Book()) == [])
    let kept = try FolderWalk.names(in: folder.keys).filter { $0.hasPrefix("operator") }.sorted()
    #expect(kept.map { content("\(folder.keys)/\($0)") } == [[1], [9]])
  }

  @Test func theBookWritesOnlyItsOwnFilesAndOnlySharedSettings() throws {
    var book = book(BookKey.files + "identity", [1])
    book.set(BookKey.files + "renewals/../identity", to: [1], at: 1)
    book.set(BookKey.settings + "p2p_settings.supervisor.sandbox", to: Array("off".utf8), at: 1)
    book.set(BookKey.settings + "p2p_settings.clients.block_time", to: Array("1\nimport: x".utf8), at: 1)
    #expect(try files.exchangeKeys(with: book, after: Book()) == [] && content(folder.identity) == nil)
    #expect(try !files.writeSettings(of: book))
    book.set(BookKey.settings + "p2p_settings.clients.block_time", to: Array("5s".utf8), at: 1)
    #expect(try files.writeSettings(of: book) && !files.writeSettings(of: book))
    #expect(LabFiles.text(folder.data + "/shared.conf").hasSuffix("\np2p_settings.clients.block_time: 5s\n"))
  }

  @Test func theOrdersOfAnEarlierReleaseAreRead() throws {
    let (own, other, shard) = (HostID(rawValue: 1), HostID(rawValue: 2), ShardID(rawValue: .max))
    let bytes = written(64) {
      $0.append([1, 1])
      $0.hostID(other)
      $0.u8(1)
      $0.shardID(shard)
      $0.hostID(other)
      $0.u16(270)
    }
    let stored = try bytes.withUnsafeBytes { try StoredOrders($0, of: own) }
    let orders = OrderBook(
      Book((stored.own + stored.asSteward).map { Book.Entry(key: $0.key, stamp: 0, value: $0.value) }))
    #expect(orders.drained == [own, other] && orders.pins == [shard: other] && orders.drillMinute == 270)
  }
}
