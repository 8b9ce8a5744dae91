import Configuration
package import Control
import KeyStore
package import WorldData

/// The operator's packet and frame lengths, which replace measured ones: lines of `DIRECTION ID LENGTH`.
package struct LengthOverrides: Sendable {
  package static let path: String = "conf/mesh_lengths.txt"

  package enum Direction: String, CaseIterable, Sendable {
    case fromClient = "from-client"
    case toClient = "to-client"
    case toChar = "to-char"
    case toMap = "to-map"

    var table: WritableKeyPath<BuildProfile, BuildProfile.Lengths> {
      switch self {
      case .fromClient: \.fromClient
      case .toClient: \.toClient
      case .toChar: \.toCharServer
      case .toMap: \.toMapServer
      }
    }
  }

  private var lengths: [Direction: BuildProfile.Lengths] = [:]

  package subscript(direction: Direction) -> BuildProfile.Lengths { lengths[direction] ?? [:] }

  init(root: String) throws(Fault) {
    try self.init(TypedFile.content(of: "\(root)/\(LengthOverrides.path)"))
  }

  package init(_ bytes: [UInt8]) throws(Fault) {
    for line in TypedLine.all(in: try SavedText.decoded(bytes, of: LengthOverrides.path)) {
      func fault(_ reason: String) -> Fault {
        let place = "\(LengthOverrides.path):\(line.number)"
        return Fault(
          .worldInput, ["reason": "\(place): \(reason)"], at: place, evidence: [line.text.printable(limit: 80)])
      }
      let words = line.text.lowercased().replacing("//", with: "#").prefix { $0 != "#" }.split {
        $0.isWhitespace || $0 == "," || $0 == ":"
      }
      if words.isEmpty { continue }
      guard words.count == 3, let direction = Direction(rawValue: String(words[0])) else {
        throw fault("expected from-client, to-client, to-char or to-map, then an id and a length")
      }
      guard words[1].hasPrefix("0x"), let id = UInt16(words[1].dropFirst(2), radix: 16) else {
        throw fault("the id must be 0x0000 to 0xffff, with the 0x")
      }
      guard let length = words[2] == "variable" ? -1 : Int(words[2]).flatMap(Int16.init(frameLength:)) else {
        throw fault("the length must be 2 to 32767, or `variable`")
      }
      guard lengths[direction, default: [:]].updateValue(length, forKey: id) ?? length == length else {
        throw fault("an earlier line gives this id a different length")
      }
    }
  }

  /// The tables of a profile in this format.
  package static func lines(of profile: BuildProfile) -> [String] {
    Direction.allCases.flatMap { direction in
      profile[keyPath: direction.table].sorted { $0.key < $1.key }.map {
        "\(direction.rawValue) \(BuildProfile.shown(id: $0.key)) \($0.value < 0 ? "variable" : String($0.value))"
      }
    }
  }
}
