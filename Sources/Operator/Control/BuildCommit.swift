import Glibc

extension ProductVersion {
  /// Eight hexadecimal digits, from the file `.commit` that the build scripts write beside the programs. Compiling the
  /// commit in would rebuild the programs after every commit. `nil` after a plain `swift build`, or without git.
  package static let commit: String? = {
    guard let program = realpath("/proc/self/exe", nil) else { return nil }
    defer { free(program) }
    let folder = String(cString: program).split(separator: "/").dropLast().joined(separator: "/")
    let descriptor = open("/\(folder)/.commit", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let digits = String(unsafeUninitializedCapacity: 8) { max(0, read(descriptor, $0.baseAddress, 8)) }
    return digits.count == 8 && digits.allSatisfy(\.isHexDigit) ? digits : nil
  }()

  /// `0.2.0 (1a2b3c4d)`. The texts may come from another host.
  package static func shown(_ version: String, commit: String?) -> String {
    version.printable(limit: 40) + (commit.map { " (\($0.printable(limit: 40)))" } ?? "")
  }
}
