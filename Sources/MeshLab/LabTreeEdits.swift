extension LabRathena {
  /// Appends to a file of the lab's copy of the tree, or creates it. Only servers that start later read the change.
  package func append(_ text: String, to path: String) throws(LabError) {
    try LabFiles.write(text, to: "\(root)/\(path)")
  }
}
