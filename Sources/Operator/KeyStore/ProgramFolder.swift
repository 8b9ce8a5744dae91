import Glibc

/// Where this program stands, with the others of its release.
package enum ProgramFolder {
  package static let path: String = {
    var bytes = [CChar](repeating: 0, count: Int(PATH_MAX))
    let count = readlink("/proc/self/exe", &bytes, bytes.count)
    return PrivateFile.folder(
      of: String(decoding: bytes.prefix(max(0, count)).map(UInt8.init(bitPattern:)), as: UTF8.self))
  }()
}
