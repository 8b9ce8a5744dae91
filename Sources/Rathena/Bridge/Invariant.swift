/// An assertion that also holds in the test build, which optimises the bridge. A released bridge does not stop for it.
func invariant(
  _ holds: @autoclosure () -> Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line
) {
  #if MESH_PLANTED_BUGS
    if !holds() { fatalError("\(rule)", file: file, line: line) }
  #else
    assert(holds(), "\(rule)", file: file, line: line)
  #endif
}
