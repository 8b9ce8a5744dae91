import RathenaProtocol

extension SharedVariable {
  /// Whether this is the extension's flag for one kind of War of Emperium, and is set.
  var isRunningWar: Bool {
    key.starts(with: "war\t".utf8) && (try? RecordFields(bytes: value))?.texts[1]?.isEmpty == false
  }
}
