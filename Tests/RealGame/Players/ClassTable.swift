import MeshLab

/// The Markdown tables of an inventory that classes names of rAthena. A row has a class, names in backticks, and a note.
struct ClassTable {
  /// By the name in backticks that ends the heading above the row, or by "" under any other heading.
  private(set) var names: [String: Set<String>] = [:]
  private let page: String
  /// In the rAthena tree: more rows, for a fork's own names.
  private let forkPage: String

  /// - Parameters:
  ///   - name: of the file, without `.md`.
  ///   - folder: in the checkout, because a release has no test data.
  init(_ name: String, in folder: String = "Tests/Inventories", classes: Set<String>, options: RunOptions) throws {
    (page, forkPage) = ("\(folder)/\(name).md", "doc/mesh-\(name).md")
    for path in ["\(BuildCache.checkout)/\(page)", "\(options.tree)/\(forkPage)"] {
      try read(Files.text(path), classes: classes)
    }
  }

  /// `name.*` in a row stands for all members of a struct.
  func unclassed(_ found: [String], under heading: String = "") -> [String] {
    let listed = names[heading] ?? []
    return found.filter { !listed.contains($0) && !listed.contains($0.prefix { $0 != "." } + ".*") }
  }

  /// - Parameter kind: for the message, such as "fields of mob_data".
  func require(_ found: [String], kind: String, under heading: String = "") throws {
    guard !found.isEmpty else { throw LabError("this test finds no \(kind) in the tree") }
    let missing = unclassed(found, under: heading)
    guard missing.isEmpty else {
      throw LabError(
        "\(page) does not class these \(kind): \(missing.joined(separator: ", ")). "
          + "If they are your fork's own, list them in your tree's \(forkPage); see docs/scripts.md#source-mods."
      )
    }
  }

  private mutating func read(_ text: String, classes: Set<String>) throws {
    var heading = ""
    for line in text.split(whereSeparator: \.isNewline) {
      if line.hasPrefix("#") { heading = line.firstMatch(of: /`([^`]+)`\s*$/).map { String($0.1) } ?? "" }
      let cells = line.split(separator: "|").map { $0.split(whereSeparator: \.isWhitespace) }
      guard line.hasPrefix("|"), cells.count > 1, cells[1].first?.hasPrefix("`") == true else { continue }
      guard classes.contains(cells[0].joined(separator: " ")), cells.count > 2, !cells[2].isEmpty else {
        throw LabError("this row needs one of the classes \(classes.sorted()) and a note: \(line)")
      }
      for word in cells[1] {
        let name = String(word.filter { $0 != "`" && $0 != "," })
        guard names[heading, default: []].insert(name).inserted else { throw LabError("\(name) is listed twice") }
      }
    }
  }
}
