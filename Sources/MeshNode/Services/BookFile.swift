package import Control
package import EventLoop

/// Keeps a small value across restarts, as JSON.
package final class BookFile<Book: Codable & Sendable> {
  private(set) var fault: Fault?
  private let path: String
  private let unwritten: ErrorCode
  private let writing: Lane
  private var waiting: Book?

  /// - Parameter unwritten: the code of `fault`.
  package init(_ loop: Loop, path: String, unwritten: ErrorCode) {
    (self.path, self.unwritten, writing) = (path, unwritten, loop.lane(atOnce: 1, waiting: 0))
  }

  /// Nil without a file. A damaged file is set aside.
  package func load() throws(Fault) -> Book? {
    do throws(UVError) {
      if let book = JSONLine.decode(Book.self, from: try Files.read(path, atMost: 64 << 20)) { return book }
    } catch .notFound {
      return nil
    } catch {
      guard error == .fileTooLarge else { throw Fault(.cannotRead, ["file": path, "reason": error.message]) }
    }
    try? Files.rename(path, to: path + ".damaged")
    throw Fault(.cannotRead, ["file": path, "reason": "it is damaged"])
  }

  func store(_ book: Book) {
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
      (waiting, fault) = (waiting ?? book, Fault(unwritten, ["file": path, "reason": error.message]))
    }
    if hasBegun { waiting = nil }
  }
}
