import Configuration
import Control
import Glibc
import KeyStore
import Monitoring
import SystemPackage
import Wire

/// The dashboard's files.
struct DataFolder: Sendable {
  private static let shortestToken: Int = 16

  private let path: String
  private let lock: Int32

  var tokenFile: String { path + "/token" }
  private var historyFile: String { path + "/load-history" }

  init(_ path: String) throws(Fault) {
    try PrivateFile.makeFolder(path)
    self.path = path
    do { lock = try FileDescriptor.creating(path + "/lock", .readWrite, .noFollow).rawValue } catch {
      throw Fault(.cannotWrite, ["file": path + "/lock", "reason": "\(error)"])
    }
  }

  /// Locks the folder until the process ends.
  func claim() throws(Fault) {
    guard flock(lock, LOCK_EX | LOCK_NB) != 0 else { return }
    throw Fault(.dashboardRunning, ["folder": path], evidence: announced.map { ["it serves \($0)"] } ?? [])
  }

  var announced: String? {
    try? PrivateFile.read(path + "/lock", limit: 256) { String(decoding: $0, as: UTF8.self).printable() }
  }

  /// Leaves the address for the message of a second dashboard. Nothing else depends on it.
  func announce(_ url: String) {
    if ftruncate(lock, 0) == 0 { _ = try? FileDescriptor(rawValue: lock).writeAll(toAbsoluteOffset: 0, url.utf8) }
  }

  /// Creates the token on first use.
  func token() throws(Fault) -> String {
    let stored = try PrivateFile.read(tokenFile, limit: 1_024) { content throws(Fault) in
      try SavedText.decoded(content, of: tokenFile)
    }
    if let bytes = stored {
      let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
      guard words.count == 1, words[0].count >= Self.shortestToken,
        words[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._~+/=".contains($0)) })
      else {
        let reason = "a token is one word of at least \(Self.shortestToken) letters, digits or -._~+/="
        throw Fault(
          .fileDamaged, ["file": tokenFile, "reason": reason], notes: ["Delete the file to get a new token."])
      }
      return String(words[0])
    }
    let token = randomWord()
    try write(Array((token + "\n").utf8), to: tokenFile)
    return token
  }

  /// A damaged file is renamed, and `damage` says so. A file of a newer release stops the dashboard.
  func readHistory() throws(Fault) -> (history: LoadHistory, damage: Fault?) {
    let result = try PrivateFile.read(historyFile, limit: LoadHistoryFile.sizeLimit) { bytes in
      Result { () throws(LoadHistoryFile.Problem) in try LoadHistoryFile.decode(bytes) }
    }
    switch result {
    case nil: return (LoadHistory(), nil)
    case .success(let history): return (history, nil)
    case .failure(.newer(let version)):
      throw Fault(
        .loadHistoryUnusable, ["file": historyFile, "problem": "has version \(version), from a newer release"])
    case .failure(.damaged):
      let kept = historyFile + ".damaged"
      guard rename(historyFile, kept) == 0 else {
        throw Fault(.cannotWrite, ["file": kept, "reason": "\(Errno.last)"])
      }
      return (LoadHistory(), Fault(.loadHistoryUnusable, ["file": kept, "problem": "is damaged; a new one has begun"]))
    }
  }

  func save(_ history: LoadHistory) throws(Fault) { try write(LoadHistoryFile.encode(history), to: historyFile) }

  private func write(_ bytes: [UInt8], to file: String) throws(Fault) {
    try bytes.withUnsafeBytes { buffer in
      Result { () throws(Fault) in try PrivateFile.write(file, buffer, replacing: .always) }
    }.get()
  }
}

/// 160 bits from the system's secure generator, as hexadecimal digits.
func randomWord() -> String { (0..<20).map { _ in UInt8.random(in: 0 ... .max) }.hex }
