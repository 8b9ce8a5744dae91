import EventLoop
import Glibc
import MeshNode
import Testing

struct CoreFilesTests {
  @Test func onlyCoresAreTakenAndOnlyTheNewestKept() throws {
    var template = Array("/tmp/mesh-cores-XXXXXX".utf8CString)
    let made = template.withUnsafeMutableBufferPointer(Self.makeFolder)
    let folder = try #require(made)
    defer {
      for name in ["cores/10", "cores/11", "cores", "core.cpp", "core.link", ""] { remove("\(folder)/\(name)") }
    }
    let (cores, core) = (CoreFiles(dataFolder: folder), Array("\u{7f}ELF".utf8) + [UInt8](repeating: 4, count: 20))
    try Files.replace(folder + "/core.cpp", with: Array("int main() { return 0; }".utf8))
    for process: UInt64 in 9...11 {
      #expect(!cores.canCollect(from: folder, pattern: "core.%p"))
      try Files.replace(folder + "/core.77", with: core)
      #expect(cores.canCollect(from: folder, pattern: "core.%p"))
      #expect(cores.collect(from: folder, process: process, pattern: "core.%p").path == "\(folder)/cores/\(process)")
      cores.prune()
    }
    #expect(try Files.list(folder + "/cores").sorted() == ["10", "11"])
    symlink(folder + "/cores/11", folder + "/core.link")
    #expect(cores.collect(from: folder, process: 12, pattern: "core").path == nil)
    #expect(cores.collect(from: folder, process: 12, pattern: "|/bin/apport %p").note == "handed to /bin/apport")
  }

  private static func makeFolder(_ template: inout UnsafeMutableBufferPointer<CChar>) -> String? {
    template.baseAddress.flatMap { mkdtemp($0) }.map { String(cString: $0) }
  }
}
