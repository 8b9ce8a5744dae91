import SystemPackage

extension ProductVersion {
  /// Eight hexadecimal digits, from the file `.commit` that the build scripts write beside the programs. Compiling the
  /// commit in would rebuild the programs after every commit. `nil` after a plain `swift build`, or without git.
  package static let commit: String? = {
    guard let path = Paths.program.map({ FilePath($0).removingLastComponent().appending(".commit").string }),
      let bytes = try? FileDescriptor.reading(path, [], { try $0.bytes(upTo: 8) })
    else { return nil }
    let digits = String(decoding: bytes, as: UTF8.self)
    return digits.count == 8 && digits.allSatisfy(\.isHexDigit) ? digits : nil
  }()

  /// `0.2.0 (1a2b3c4d)`. The texts may come from another host.
  package static func shown(_ version: String, commit: String?) -> String {
    version.printable(limit: 40) + (commit.map { " (\($0.printable(limit: 40)))" } ?? "")
  }
}
