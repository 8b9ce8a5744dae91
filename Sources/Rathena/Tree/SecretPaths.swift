package import Configuration

extension Settings {
  /// What no map-server may read. Unset paths are empty.
  package var secretPaths: [String] {
    [node.keysDirectory, node.dataDirectory, node.controlSocketPath, bridge.passwordFile, bridge.databasePasswordFile]
  }
}
