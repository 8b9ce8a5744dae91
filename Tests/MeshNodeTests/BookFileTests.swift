import Control
import EventLoop
import Foundation
import MeshLab
import MeshNode
import Testing

extension ShellTests {
  @Suite struct BookFileTests {
    @Test(arguments: [true, false]) func onlyADamagedFileIsSetAside(isDamaged: Bool) throws {
      let folder: String = try Lab.scratchFolder()
      defer { Lab.removeScratch(folder) }
      let path: String = folder + "/book.json"
      if isDamaged {
        try "[1,".write(toFile: path, atomically: false, encoding: .utf8)
      } else {
        // A link to itself cannot be opened, not even by root.
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: path)
      }
      let loop: Loop = try Loop()
      #expect(throws: Fault.self) { try BookFile<[Int]>(loop, path: path, unwritten: .stateNotWritten).load() }
      try loop.close()
      let names: [String] = try FileManager.default.contentsOfDirectory(atPath: folder)
      #expect(names == [isDamaged ? "book.json.damaged" : "book.json"])
    }
  }
}
