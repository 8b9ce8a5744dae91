/// Cuts a stream of bytes into lines. One that is longer than `limit` is left out and counted.
package struct LineCutter {
  package let limit: Int
  package private(set) var tooLong = 0
  /// The beginning of a line whose end has not come yet.
  private var rest: [UInt8] = []
  private var isSkipping = false

  package init(limit: Int) { self.limit = limit }

  /// Calls `body` with each line that ends in `bytes`, without its line feed.
  package mutating func cut(_ bytes: UnsafeRawBufferPointer, _ body: (ArraySlice<UInt8>) -> Void) {
    var start = 0
    while let end = bytes[start...].firstIndex(of: 0x0a) {
      keep(bytes[start..<end])
      if !isSkipping { body(rest[...]) }
      isSkipping = false
      rest.removeAll(keepingCapacity: true)
      start = end + 1
    }
    keep(bytes[start...])
  }

  private mutating func keep(_ part: Slice<UnsafeRawBufferPointer>) {
    guard !isSkipping else { return }
    guard rest.count + part.count <= limit else {
      isSkipping = true
      tooLong += 1
      rest.removeAll(keepingCapacity: true)
      return
    }
    rest.append(contentsOf: part)
  }
}
