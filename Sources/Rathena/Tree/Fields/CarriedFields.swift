import Configuration
package import Control
import KeyStore

/// The operator's answers about the fork's own fields: lines such as `player: NAME reset`.
package struct CarriedFields: Sendable {
  package static let path: String = "conf/mesh_fields.txt"
  /// A line without one of these words means `keep`.
  private static let answers: [String: FieldTreatment] = ["keep": .keep, "tick": .tick, "unit": .unit, "reset": .reset]
  private static let countLimit: Int = 2_000

  package enum Owner: String, Sendable {
    case player, monster

    var type: String { self == .player ? "map_session_data" : "mob_data" }
  }

  package struct Line: Sendable {
    package let owner: Owner
    package let name: String
    package let treatment: FieldTreatment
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
      let words: [Substring] = entry.value.split(whereSeparator: \.isWhitespace)
      // As the name stands in the fork's code.
      let name = String(words.first?.trimmingPrefix(owner == .player ? "sd->" : "md->") ?? "")
      let answer: String = words.dropFirst().joined(separator: " ").lowercased()
      guard CarriedFields.isPath(name), let treatment = CarriedFields.answers[answer.isEmpty ? "keep" : answer] else {
        throw fault("expected the name of one field, and then keep, tick, unit or reset")
      }
      if let earlier = lines.first(where: { $0.owner == owner && $0.name == name }) {
        guard earlier.treatment == treatment else {
          throw fault("line \(earlier.number) has another answer for this field")
        }
        continue
      }
      guard lines.count < CarriedFields.countLimit else {
        throw fault("the file has over \(CarriedFields.countLimit) answers")
      }
      lines.append(Line(owner: owner, name: name, treatment: treatment, number: line.number))
    }
  }

  /// Adds a line at the end. The file becomes UTF-8.
  package static func append(_ line: String, in root: String) throws(Fault) {
    let file: String = "\(root)/\(path)"
    let text: [UInt8] = try SavedText.decoded(TypedFile.content(of: file), of: path)
    try TreeWriter.write(text + Array("\(text.last ?? 0x0a == 0x0a ? "" : "\n")\(line)\n".utf8), to: file, mode: 0o644)
  }

  /// Identifiers with dots between them, so that a line cannot put anything else into the source.
  private static func isPath(_ name: String) -> Bool {
    name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { part in
      part.first?.isNumber == false && part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }
  }

  private static func fault(_ reason: String, line: Int, text: String) -> Fault {
    let place = "\(path):\(line)"
    return Fault(.extensionFiles, ["reason": "\(place): \(reason)"], at: place, evidence: [text.printable(limit: 80)])
  }
}
