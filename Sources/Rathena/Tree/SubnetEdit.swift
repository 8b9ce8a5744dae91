package import Control
import KeyStore
import RathenaProtocol

/// Comments out the `subnet:` lines that would send players past the doors, or restores them byte for byte.
package struct SubnetEdit {
  static let file: String = "conf/subnet_athena.conf"
  private static let marker: [UInt8] = Array("// athena-mesh: ".utf8)

  private let root: String
  private var contents: [String: [UInt8]] = [:]

  /// The files that change, relative to the tree.
  package var files: [String] { contents.keys.sorted() }

  /// - Parameter charServer: the address on which the char-server will listen. Nil restores the lines.
  package init(of root: String, charServer: String?) throws(Fault) {
    self.root = root
    guard PrivateFile.exists("\(root)/\(SubnetEdit.file)") else { return }
    let configuration = try ServerConfiguration(SubnetEdit.file, of: root, dialect: .plain)
    let matching = configuration.subnetsPastTheDoors(from: .loopback, charServer: charServer)
    for file in configuration.files {
      guard let old = try TreePath.content(file, in: root) else { continue }
      let lines = old.split(separator: 0x0a, omittingEmptySubsequences: false).enumerated()
      let edited = lines.map { (index: Int, line: ArraySlice<UInt8>) -> [UInt8] in
        if charServer == nil {
          return Array(line.dropFirst(line.starts(with: SubnetEdit.marker) ? SubnetEdit.marker.count : 0))
        }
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
  var subnets: [SubnetLine] { all("subnet").compactMap(\.subnet) }

  /// The lines by which the char-server would replace the address that the char door must find.
  ///
  /// The door knows the stock line's address. That line is harmless unless it leads to the char-server itself.
  func subnetsPastTheDoors(from sources: IPv4Range, charServer: String?) -> [Line] {
    let bound = charServer.flatMap { IPv4Range.number($0) }
    return all("subnet").filter { line in
      guard let subnet = line.subnet, IPv4Range(address: subnet.charAddress, mask: subnet.mask).overlaps(sources) else {
        return false
      }
      let isDoorThere = bound.map { IPv4Range.loopback.contains($0) && $0 != subnet.charAddress } ?? false
      return !isDoorThere || subnet.mapAddress != IPv4Range.number(TreeCheck.here)
    }
  }
}

extension ServerConfiguration.Line {
  /// The value is mask, char-server address and map-server address. rAthena ignores text after a blank.
  fileprivate var subnet: SubnetLine? {
    let parts = value.split(separator: ":", maxSplits: 2).compactMap { part in
      part.split(whereSeparator: \.isWhitespace).first.flatMap { IPv4Range.number($0) }
    }
    return parts.count == 3 ? SubnetLine(mask: parts[0], charAddress: parts[1], mapAddress: parts[2]) : nil
  }
}
