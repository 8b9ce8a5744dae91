import Control
import EventLoop
import HostReports

/// Keeps the `CrashBook` across restarts.
final class CrashFile {
  private(set) var fault: Fault?
  private let path: String
  private let writing: Lane
  private var waiting: CrashBook?

  init(_ loop: Loop, dataFolder: String) {
    (path, writing) = (dataFolder + "/crashes.json", loop.lane(atOnce: 1, waiting: 0))
  }

  /// An unreadable file is set aside.
  func load() throws(Fault) -> CrashBook {
    var reason = "it is damaged"
    do throws(UVError) {
      if let book = JSONLine.decode(CrashBook.self, from: try Files.read(path, atMost: 64 << 20)) { return book }
    } catch .notFound {
      return CrashBook()
    } catch {
      reason = error.message
    }
    try? Files.rename(path, to: path + ".damaged")
    throw Fault(.cannotRead, ["file": path, "reason": reason])
  }

  func store(_ book: CrashBook) {
    waiting = book
    flush()
  }

  /// Repeats a write that has failed or found the disk busy.
  func flush() {
    guard let book = waiting else { return }
    let write: @Sendable () throws(UVError) -> Void = { [path] () throws(UVError) in
      try Files.replace(path, with: JSONLine.encode(book))
    }
    let hasBegun = writing.run({ Result(catching: write) }) { [weak self] result in
      self?.fault = nil
      guard let self, case .failure(let error)? = result else { return }
      (waiting, fault) = (waiting ?? book, Fault(.measuresNotWritten, ["file": path, "reason": error.message]))
    }
    if hasBegun { waiting = nil }
  }
}
