package import Control
import KeyStore

/// Comments out the `subnet:` lines that would send players past the doors, or restores them byte for byte.
package struct SubnetEdit {
  private static let file: String = "conf/subnet_athena.conf"
  private static let marker: [UInt8] = Array("// athena-mesh: ".utf8)

  private let root: String
  private var contents: [String: [UInt8]] = [:]

  /// The files that change, relative to the tree.
  package var files: [String] { contents.keys.sorted() }

  package init(of root: String, restores: Bool) throws(Fault) {
    self.root = root
    guard PrivateFile.exists("\(root)/\(SubnetEdit.file)") else { return }
    let configuration = try ServerConfiguration(SubnetEdit.file, of: root, dialect: .plain)
    let matching = configuration.subnets(overlapping: .loopback)
    for file in configuration.files {
      guard let old = try TreePath.content(file, in: root) else { continue }
      let lines = old.split(separator: 0x0a, omittingEmptySubsequences: false).enumerated()
      let edited = lines.map { (index: Int, line: ArraySlice<UInt8>) -> [UInt8] in
        if restores { return Array(line.dropFirst(line.starts(with: SubnetEdit.marker) ? SubnetEdit.marker.count : 0)) }
        return (matching.contains { $0.file == file && $0.number == index + 1 } ? SubnetEdit.marker : []) + line
      }
      let new = Array(edited.joined(separator: [0x0a]))
      if new != old { contents[file] = new }
    }
  }

  package func write() throws(Fault) {
    for (file, content) in contents {
      try TreeWriter.write(content, to: TreePath.resolved(file, in: root), mode: 0o644)
    }
  }
}

extension ServerConfiguration {
  /// A `subnet:` line is mask, char-server address and map-server address.
  func subnets(overlapping range: IPv4Range) -> [Line] {
    all("subnet").filter { line in
      let parts = line.value.split(separator: ":", maxSplits: 2).map { IPv4Range.number($0.filter { $0 != " " }) }
      guard parts.count == 3, let mask = parts[0], let address = parts[1] else { return false }
      return IPv4Range(address: address, mask: mask).overlaps(range)
    }
  }
}
