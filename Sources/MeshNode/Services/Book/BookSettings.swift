package import SharedBook

extension Book {
  /// What `mesh-ctl config set` has set, by path.
  package var sharedValues: [String: String] {
    Dictionary(uniqueKeysWithValues: values(under: BookKey.settings).map { ($0, String(decoding: $1, as: UTF8.self)) })
  }

  /// Gives a book that was lost the values of the file that was written from it. Any other copy's entry replaces them.
  package mutating func recover(_ sharedValues: [String: String]) {
    guard entries(under: "").isEmpty else { return }
    for (path, text) in sharedValues { merge(Entry(key: BookKey.settings + path, stamp: 0, value: Array(text.utf8))) }
  }
}
