import Hashing
import Wire

extension ClientCatalogue {
  /// Files and neighbours are listed one by one, unless one of the two catalogues has none.
  package func changes(to after: ClientCatalogue) -> [WorldDifference.Change] {
    var changes: [WorldDifference.Change] = []
    func compare(_ what: String, _ text: (ClientCatalogue) -> String?) {
      let (old, new) = (text(self) ?? "", text(after) ?? "")
      guard old != new else { return }
      changes.append(.init(what: what, before: old.isEmpty ? "none" : old, after: new.isEmpty ? "none" : new))
    }
    compare("support_contact") { $0.supportContact }
    compare("client_exclusions") { $0.exclusions.joined(separator: ", ") }
    compare("client_files") { $0.files.isEmpty ? nil : "\($0.files.count)" }
    if !files.isEmpty, !after.files.isEmpty { changes += fileChanges(to: after) }
    compare("neighbours") { $0.neighbours.isEmpty ? nil : "\($0.neighbourCount)" }
    if !neighbours.isEmpty, !after.neighbours.isEmpty {
      for map in Set(neighbours.keys).union(after.neighbours.keys).sorted() {
        compare("neighbours of \(map)") { $0.neighbours[map]?.sorted().map(\.text).joined(separator: " ") }
      }
    }
    return changes
  }

  private func fileChanges(to after: ClientCatalogue) -> [WorldDifference.Change] {
    func byPath(_ files: [ClientFile]) -> [[UInt8]: ClientFile] {
      Dictionary(files.map { (Array($0.path.utf8), $0) }) { first, _ in first }
    }
    func text(_ file: ClientFile?) -> String { file.map { "\($0.size) bytes, \($0.hash.hex.prefix(16))" } ?? "none" }
    let (old, new) = (byPath(files), byPath(after.files))
    let paths = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    return paths.sorted { $0.lexicographicallyPrecedes($1) }.map {
      .init(what: "client_file " + String(decoding: $0, as: UTF8.self), before: text(old[$0]), after: text(new[$0]))
    }
  }
}
