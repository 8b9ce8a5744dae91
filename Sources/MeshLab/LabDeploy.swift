/// Deploys in a lab with a real rAthena.
extension Lab {
  /// Gives a member an empty tree, which its node fills from home's releases. Call it before the member starts.
  package func receiveGameFiles(at member: Member, from rathena: LabRathena) throws(LabError) {
    let root = member.folder + "/rathena"
    try LabCommand.demand(["mkdir", "-p", root + "/conf/import", root + "/log"], folder: folder)
    // The lab's hosts share one database server.
    for file in ["inter_conf.txt", "packet_conf.txt"] {
      try LabFiles.write(LabFiles.text("\(rathena.root)/conf/import/\(file)"), to: "\(root)/conf/import/\(file)")
    }
    for name in ["inter", "packet", "map"] {
      try LabFiles.write("import: conf/import/\(name)_conf.txt\n", to: "\(root)/conf/\(name)_athena.conf")
    }
    member.settings += [
      "supervisor.rathena_dir=\(root)", "supervisor.receive=everything", try rathena.separateDatabase(for: member.name),
    ]
  }

  /// Writes a layout with a shard for each town. The first also has all other maps.
  package func shardFile(for towns: [String]) throws(LabError) -> String {
    let path = folder + "/towns.txt"
    try LabFiles.write(towns.dropFirst().map { "shard \($0): \($0)\n" }.joined() + "auto 1\n", to: path)
    return path
  }

  /// Runs `mesh-ctl deploy` at the first member.
  @discardableResult
  package func deploy(_ root: String, options: [String] = []) throws(LabError) -> Output {
    let settings = requirements + ["supervisor.rathena_dir=\(root)"]
    return try control(
      ["deploy", "--dir", operatorFolder, "--passphrase-file", passphraseFile, "--no-input", "--yes"] + options
        + settings.flatMap { ["--set", $0] })
  }
}
