package import Control
package import EventLoop
import NodeRuntime

/// How the drills of this bridge went: `drills.log` in its data folder, JSON lines.
package final class DrillBook {
  /// Of each of two files; some thousand drills.
  static let fileLimit = 1 << 20
  /// The latest ones, which people are shown.
  package static let limit = 100

  package private(set) var entries: [DrillReport] = []
  private let writer: GrowingFileWriter

  package init(_ loop: Loop, folder: String) throws(Fault) {
    let path = folder + "/drills.log"
    writer = GrowingFileWriter(
      GrowingFile(path: path, limit: DrillBook.fileLimit), loop.lane(atOnce: 1, waiting: 1)
    ) { _ in [] }
    do throws(UVError) {
      let bytes = try Files.read(path, atMost: 2 * DrillBook.fileLimit)
      let lines = bytes.split(separator: 0x0a)
      entries = lines.suffix(DrillBook.limit).compactMap { JSONLine.decode(DrillReport.self, from: $0) }
      // The next one must not stand in a line that a power loss has cut.
      if let last = bytes.last, last != 0x0a { writer.append([0x0a]) }
    } catch .notFound {
    } catch {
      throw Fault(.cannotRead, ["file": path, "reason": error.message], at: path)
    }
  }

  package func append(_ drill: DrillReport) {
    entries.append(drill)
    if entries.count > DrillBook.limit { entries.removeFirst() }
    writer.append(JSONLine.encode(drill))
  }
}
