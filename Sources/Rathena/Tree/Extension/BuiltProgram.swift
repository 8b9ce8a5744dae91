package import Control
import SystemPackage

/// What the file of a map-server program shows about the extension.
package struct BuiltProgram: Sendable {
  /// The names by which a program asks its libraries for a thread.
  private static let threadSymbols: [String] = ["pthread_create\0", "_ZNSt6thread15_M_start_thread"]

  /// The extension's protocol version; `nil` without the extension or the program.
  package private(set) var version: Int?
  package let isWrapper: Bool
  private var exists: Bool = false
  package private(set) var hasThreads: Bool = false
  /// Its extension is older than that of 0.4.0. All state version 1, but those lack the word `template` after it.
  package private(set) var isOutdated: Bool = false

  package init(_ path: String) throws(Fault) {
    isWrapper = ExtensionSources.isWrapper(path)
    do {
      try FileDescriptor.reading(path, .nonBlocking) { try search($0) }
    } catch {
      guard Errno.noSuchFileOrDirectory ~= error else { throw .unreadable(path, error) }
    }
  }

  private mutating func search(_ file: FileDescriptor) throws {
    exists = true
    // The program can have hundreds of megabytes. Pieces overlap by more than the length of the texts.
    let (step, overlap) = (1 << 20, 64)
    for offset in stride(from: 0, to: Int(try file.seek(offset: 0, from: .end)), by: step) {
      let piece: [UInt8] = try file.bytes(upTo: step + overlap, at: offset)
      version = ExtensionSources.version(in: piece, before: step)
      let marker: Int? = version.flatMap { RuleText.offset(of: "extension/\($0)\0template\0", in: piece) }
      // A program's imports come before its texts, and its debugging information after them.
      hasThreads =
        hasThreads
        || BuiltProgram.threadSymbols.contains { RuleText.offset(of: $0, in: piece) ?? .max < marker ?? piece.count }
      isOutdated = version == ExtensionSources.protocolVersion && marker == nil
      if version != nil { return }
    }
  }

  /// Why the node cannot use this program, to follow its name. `nil` for a missing file, and for a wrapper script: only
  /// its start shows what that runs.
  package var flaw: String? {
    guard exists, !isWrapper else { return nil }
    if isOutdated { return "has the extension of a release before 0.4.0" }
    guard version != ExtensionSources.protocolVersion else { return nil }
    return version.map {
      "has version \($0) of the extension, but this release needs \(ExtensionSources.protocolVersion)"
    }
      ?? "was built without the extension"
  }

  /// Even with the current extension.
  package var preventsForks: Bool { isWrapper || hasThreads }

  /// Why a host cannot fork its map-servers from a template; `nil` if it can.
  package var templateObstacle: String? {
    if isWrapper { return "map-server is a wrapper script" }
    if let flaw { return "map-server " + flaw }
    return hasThreads ? "map-server has threads" : nil
  }
}
