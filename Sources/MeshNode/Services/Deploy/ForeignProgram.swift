import Control
import GameFiles
import SystemPackage

/// Checks a program that was built on another machine, without running it.
enum ForeignProgram {
  private static let magic: [UInt8] = [0x7f, 0x45, 0x4c, 0x46]
  private static let headerSize: Int = 20

  /// Why it cannot run here. `nil` also for a script, whose needs are unknown.
  static func obstacle(_ path: String) -> String? {
    let header = ForeignProgram.header(of: path)
    guard header.starts(with: magic) else { return nil }
    // The word size and the processor.
    guard [4, 18, 19].allSatisfy({ header[$0] == ForeignProgram.header(of: "/proc/self/exe")[$0] }) else {
      return "home's map-server was built for another processor"
    }
    let environment = ["PATH", "LD_LIBRARY_PATH"].compactMap { (name: String) -> String? in
      Environment.variables[name].map { "\(name)=\($0)" }
    }
    let missing = ShortCommand(["/usr/bin/ldd", path], environment: environment).output.split(separator: "\n")
      .filter { $0.contains("not found") }.compactMap { (line: Substring) -> Substring? in
        // `NAME => not found`, or `PROGRAM: LIBRARY: version `NAME' not found`.
        line.firstMatch(of: /version `([^']+)'/)?.1 ?? line.split(whereSeparator: \.isWhitespace).first
      }
    return missing.isEmpty
      ? nil : "this host lacks \(Set(missing).sorted().joined(separator: ", ")) for home's map-server"
  }

  private static func header(of path: String) -> [UInt8] {
    let bytes: [UInt8] = (try? FileDescriptor.reading(path) { try $0.bytes(upTo: headerSize) }) ?? []
    return bytes + repeatElement(0, count: headerSize - bytes.count)
  }
}
