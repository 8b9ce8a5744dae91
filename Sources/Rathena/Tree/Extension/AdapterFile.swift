import Configuration
import Control
import Wire

/// The operator's overrides and omitted features. Lines are only ever added to this file, and only with consent.
struct AdapterFile: Sendable {
  static let path: String = "src/custom/mesh_adapter.inc"

  /// Empty if the tree has no such file.
  let content: [UInt8]

  /// Throws if the file asks for something that would have no effect.
  func omitted(of features: [OptionalFeature], root: String) throws(Fault) -> [OptionalFeature] {
    let place = "\(root)/\(AdapterFile.path)"
    try HookFile.requireText(content, at: place)
    var macros = MacroReader(options: [])
    macros.read(Array(content.withoutByteOrderMark)) { _ in nil }
    var omitted: [OptionalFeature] = []
    for macro in macros.names where macro.uppercased().hasPrefix("MESH_WITH") {
      guard let feature = features.first(where: { OptionalFeature.macroPrefix + $0.name == macro }) else {
        throw Fault(
          .extensionFiles, ["reason": "\(macro.printable(limit: 80)) names no feature that can be left out"], at: place,
          notes: ["These can follow \(OptionalFeature.macroPrefix): \(features.map(\.name).joined(separator: ", "))"])
      }
      omitted.append(feature)
    }
    return omitted
  }

  func omitting(_ features: [OptionalFeature]) -> AdapterFile {
    guard !features.isEmpty else { return self }
    let lineEnd: String = content.contains(text: "\r\n") ? "\r\n" : "\n"
    // The operator's last line may be unterminated.
    var added: String = content.isEmpty ? "" : lineEnd
    for feature in features { added += feature.definition + lineEnd }
    return AdapterFile(content: content + Array(added.utf8))
  }
}
