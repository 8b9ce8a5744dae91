import Configuration
package import Control
import KeyStore

/// The fork's own fields that the operator wants carried: lines of `player: NAME` and `monster: NAME`.
package struct CarriedFields: Sendable {
  package static let path: String = "conf/mesh_fields.txt"
  /// In the extension's folder.
  static let sourceName: String = "carried_fields.inc"
  /// The extension has the same two limits.
  private static let countLimit: Int = 200
  private static let nameLimit: Int = 64

  package enum Owner: String, CaseIterable, Sendable {
    case player, monster
  }

  package struct Line: Sendable {
    package let owner: Owner
    package let name: String
    let number: Int

    func fault(_ reason: String) -> Fault { CarriedFields.fault(reason, line: number, text: "\(owner): \(name)") }
  }

  package private(set) var lines: [Line] = []

  init(root: String) throws(Fault) {
    try self.init(TypedFile.content(of: "\(root)/\(CarriedFields.path)"))
  }

  package init(_ bytes: [UInt8]) throws(Fault) {
    for line in TypedLine.all(in: try SavedText.decoded(bytes, of: CarriedFields.path)) where !line.isBlank {
      func fault(_ reason: String) -> Fault { CarriedFields.fault(reason, line: line.number, text: line.text) }
      guard let entry = line.entry, let owner = Owner(rawValue: entry.key) else {
        throw fault("expected `player: NAME` or `monster: NAME`")
      }
      // As the name stands in the fork's code.
      let name = String(entry.value.trimmingPrefix(owner == .player ? "sd->" : "md->"))
      guard CarriedFields.isPath(name) else {
        throw fault("expected the name of one field, with at most \(CarriedFields.nameLimit) characters")
      }
      guard !lines.contains(where: { $0.owner == owner && $0.name == name }) else { continue }
      guard lines.count < CarriedFields.countLimit else {
        throw fault("at most \(CarriedFields.countLimit) fields can be carried")
      }
      lines.append(Line(owner: owner, name: name, number: line.number))
    }
  }

  /// For the extension. Nil without lines.
  var source: [UInt8]? {
    guard !lines.isEmpty else { return nil }
    let macros = Owner.allCases.map { owner in
      let fields = lines.filter { $0.owner == owner }.map { " field(\($0.name))" }.sorted()
      return "#define MESH_\(owner.rawValue.uppercased())_FIELDS(field)\(fields.joined())\n"
    }
    return Array(("// Written from \(CarriedFields.path). Edit that file instead.\n" + macros.joined()).utf8)
  }

  /// Identifiers with dots between them, so that a line cannot put anything else into the source.
  private static func isPath(_ name: String) -> Bool {
    name.utf8.count <= nameLimit
      && name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { part in
        part.first?.isNumber == false && part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
      }
  }

  private static func fault(_ reason: String, line: Int, text: String) -> Fault {
    let place = "\(path):\(line)"
    return Fault(.extensionFiles, ["reason": "\(place): \(reason)"], at: place, evidence: [text.printable(limit: 80)])
  }
}
