/// `mesh-ctl rathena write`
package struct RathenaReply: Reply, Hashable {
  package static let schemaName = "mesh.rathena/1"
  package var schema = RathenaReply.schemaName
  /// False: it was only to be shown.
  package var written: Bool
  /// Those that change.
  package var files: [File]
  /// What is left for a person to do, a line each.
  package var steps: [String]

  package struct File: Codable, Hashable, Sendable {
    package var file: String
    /// Lines that go (`- `) and that come (`+ `); passwords are not shown.
    package var lines: [String]

    package init(file: String, lines: [String]) {
      self.file = file
      self.lines = lines
    }
  }

  package init(written: Bool, files: [File], steps: [String]) {
    self.written = written
    self.files = files
    self.steps = steps
  }

  /// What changes, as it is shown before it is asked for.
  package var changes: String {
    files.map { "\($0.file)\n" + $0.lines.map { "  \($0)\n" }.joined() }.joined()
  }

  package var text: String {
    guard !files.isEmpty else { return "nothing to change\n" }
    return (written ? "written\n" : changes) + steps.map { "\($0)\n" }.joined()
  }

  /// Tab-separated: file, line.
  package var plain: String {
    files.flatMap { file in file.lines.map { "\(file.file)\t\($0)\n" } }.joined()
  }
}
