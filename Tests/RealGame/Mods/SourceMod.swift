import MeshLab
import WorldData

/// Changes to rAthena's sources, as an operator makes them.
struct SourceMod {
  /// Added at the end of `map_session_data`.
  let playerFields: String
  /// By path: the text after whose last occurrence the code is inserted. An empty one stands for the file's end.
  let insertions: [(path: String, after: String, code: String)]

  /// Differs with the code, so that no outdated build is used.
  var name: String {
    let code: String = playerFields + insertions.map { $0.path + $0.after + $0.code }.joined()
    return "mod-" + String(Array(code.utf8).withUnsafeBytes(TreeListing.check), radix: 16)
  }

  func apply(to root: String) throws {
    try insert(playerFields, into: root + "/src/map/pc.hpp") { header in
      let starts = header.ranges(of: Array("\nclass map_session_data".utf8))
      return starts.last.flatMap { header[$0.upperBound...].firstRange(of: "\n};".utf8) }?.lowerBound
    }
    for (path, anchor, code) in insertions {
      try insert(code, into: "\(root)/\(path)") {
        anchor.isEmpty ? $0.count : $0.ranges(of: Array(anchor.utf8)).last?.upperBound
      }
    }
  }

  private func insert(_ code: String, into file: String, at place: ([UInt8]) -> Int?) throws {
    var bytes: [UInt8] = Files.bytes(file)
    guard let index = place(bytes) else { throw LabError("the mod does not fit \(file)") }
    bytes.insert(contentsOf: "\n\(code)\n".utf8, at: index)
    try Files.replace(file, with: bytes)
  }
}
