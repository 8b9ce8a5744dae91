import Control
import SharedBook
import Wire

/// What class 0 hosts say to each other: the shared book and forwarded commands.
enum SharedBookFuzz {
  static var seeds: [[UInt8]] {
    let entries: [Book.Entry] = [
      Book.Entry(key: "pin/1", stamp: 7, value: [1, 2]), Book.Entry(key: "drill", stamp: 8, value: []),
    ]
    return [
      Book(entries).bytes, BookMessage.changes(entries, revision: 2).bytes, BookMessage.taken(revision: 2).bytes,
      ForwardedMessage.request(number: 1, user: 0, line: StatusRequest().line()).bytes,
      ForwardedMessage.answer(number: 1, isLast: true, piece: [0x0a]).bytes,
    ]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    if let book = try? Book(Array(input)) { precondition((try? Book(book.bytes))?.bytes == book.bytes) }
    if let message = try? BookMessage(input) {
      var (book, sync): (Book, BookSync) = (Book(), BookSync())
      _ = sync.receive(message, from: HostID(rawValue: 1), into: &book)
      for (_, next) in sync.due(book, among: [HostID(rawValue: 2)], at: 0) {
        precondition(next.bytes.withUnsafeBytes { try? BookMessage($0) } == next)
      }
    }
    if let message = try? ForwardedMessage(input) { precondition(message.bytes == Array(input)) }
  }
}
