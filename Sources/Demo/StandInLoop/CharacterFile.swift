import EventLoop
import RathenaProtocol
package import StandIn

/// Characters in a file of JSON lines, one for each change, so that what was saved can be looked at, and is there after a
/// kill. The last line about a character counts.
package final class CharacterFile {
  package let characters: [GameCharacter]
  private let file: File
  private var size: UInt64

  package struct Fault: Error, CustomStringConvertible {
    package let description: String
  }

  /// Makes the file when there is none. A last line that was cut off is dropped.
  package init(path: String) throws {
    let file = try File.open(path, [.read, .write, .create])
    self.file = file
    do {
      var bytes = [UInt8](repeating: 0, count: Int(try file.information().size))
      let count = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
      let whole = bytes[..<count].lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
      var characters: [UInt32: GameCharacter] = [:]
      for (number, line) in bytes[..<whole].split(separator: UInt8(ascii: "\n")).enumerated() {
        guard let object = FlatObject(line: String(decoding: line, as: UTF8.self)),
          let character = GameCharacter(object)
        else { throw Fault(description: "\(path):\(number + 1): not a character") }
        characters[character.player.character] = character
      }
      size = UInt64(whole)
      try file.truncate(to: size)
      self.characters = characters.values.sorted { $0.player.character < $1.player.character }
    } catch {
      file.close()
      throw error
    }
  }

  /// A line is with the kernel when this returns: it survives the process, not the machine.
  package func append(_ record: FlatObject) throws {
    let line = [UInt8]((record.line + "\n").utf8)
    try file.write(line, at: size)
    size += UInt64(line.count)
  }

  package func close() { file.close() }
}
