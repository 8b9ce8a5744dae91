import Configuration
package import Control
import Glibc
import KeyStore
import RathenaProtocol

/// The map-server extension as this release ships it.
package struct ExtensionSources: Sendable {
  /// The protocol version that the node of this release speaks.
  package static let protocolVersion: Int = Int(ExtensionState.version)
  private static let versionPrefix: String = "athena-mesh-extension/"

  /// The files for `src/custom/mesh`, by their path in that folder.
  private(set) var files: [String: [UInt8]] = [:]
  /// The lines for files of `src/custom`, by file name.
  private(set) var hooks: [String: [String]] = [:]

  var optionalFeatures: [OptionalFeature] { OptionalFeature.all(in: files["rathena/optional.hpp"] ?? []) }

  /// The functions of rAthena that an operator can override.
  var adaptedFunctions: Set<String> {
    let words = SourceTokens(MacroReader.withoutComments(files["rathena/access/adapter.hpp"] ?? []))
    guard let list = words.tokens.firstIndex(where: { $0.text == "Adapted" }) else { return [] }
    return Set(words.items(at: list + 1).map(words.text))
  }

  /// `extension` beside the package's `bin`, or in the checkout whose build folder holds this program.
  package static var shippedFolder: String {
    let package = PrivateFile.folder(of: ProgramFolder.path)
    let parents = sequence(first: package, next: PrivateFile.folder(of:)).prefix(4)
    let isPackage = PrivateFile.exists(package + "/extension")
    let checkout = parents.first { PrivateFile.exists($0 + "/Sources/Programs/mesh-ctl") }
    return (isPackage ? package : checkout ?? package) + "/extension"
  }

  package init(folder: String) throws(Fault) {
    try FolderWalk.read(["hooks", "mesh"], of: folder, wants: { !PrivateFile.name(of: $0).hasPrefix(".") }) {
      path, content throws(Fault) in
      if path.hasPrefix("mesh/") {
        files[String(path.dropFirst("mesh/".count))] = content
      } else {
        hooks[String(path.dropFirst("hooks/".count))] = HookFile.lines(of: content[...]).map(\.text)
      }
    }
    let advice = "Copy the `extension` folder of this release's package next to its `bin` folder."
    guard let version = files["version.hpp"].flatMap({ ExtensionSources.version(in: $0) }), !hooks.isEmpty else {
      throw Fault(.extensionFiles, ["reason": "the extension's sources are not in \(folder)"], notes: [advice])
    }
    guard version == ExtensionSources.protocolVersion else {
      let reason =
        "\(folder) has protocol version \(version), but this release needs \(ExtensionSources.protocolVersion)"
      throw Fault(.extensionFiles, ["reason": reason], notes: [advice])
    }
  }

  /// Whether the tree's `map-server` is a script, which does not show what it runs.
  package static func hasWrapper(in root: String) -> Bool { isWrapper(root + "/map-server") }

  package static func isWrapper(_ program: String) -> Bool {
    guard case .found(_, let start) = SystemFiles().read(program, limit: 2) else { return false }
    return start.starts(with: "#!".utf8)
  }

  /// The protocol version of the extension in a tree's map-server; `nil` without the extension or the program.
  package static func builtVersion(in root: String) throws(Fault) -> Int? { try builtVersion(of: root + "/map-server") }

  package static func builtVersion(of path: String) throws(Fault) -> Int? { try BuiltProgram(path).version }

  /// The protocol version that a source file or a program names.
  package static func version(in content: [UInt8], before end: Int = .max) -> Int? {
    var start = 0
    while let found = RuleText.offset(of: versionPrefix, in: content, from: start), found < end {
      start = found + versionPrefix.utf8.count
      let digits = content[start...].prefix(4).prefix { (0x30...0x39).contains($0) }
      if let version = Int(String(decoding: digits, as: UTF8.self)) { return version }
    }
    return nil
  }
}
