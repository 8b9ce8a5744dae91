extension Step {
  /// A release reports a broken rule and goes on, because all players depend on the bridge. A test build stops.
  mutating func invariant(_ holds: Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line) {
    guard !holds else { return }
    #if MESH_PLANTED_BUGS
      fatalError("\(rule)", file: file, line: line)
    #else
      report(.brokenInvariant("\(rule) (\(file):\(line))"))
    #endif
  }
}
