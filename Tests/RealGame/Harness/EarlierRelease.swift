/// A release that a suite plays against, by its commit.
enum EarlierRelease: String {
  /// The second release of 0.1.0, which has the extension.
  case version010 = "96750f4d"
  case version020 = "12a24ce8"
  case version030 = "d03167f9"

  /// Whether its `setup` rehearses the shards, and has the flag `--no-trial`.
  var hasRehearsal: Bool { self == .version030 }
  /// Whether its `status` notices that one of home's servers is missing.
  var watchesHomeServers: Bool { self == .version030 }
}
