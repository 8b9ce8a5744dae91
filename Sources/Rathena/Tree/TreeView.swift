package import Control
import Glibc
import KeyStore

/// A working folder for one map-server: symbolic links to the operator's tree, except for the main script lists.
///
/// `@reloadscript` forgets the scripts of the map configuration and reads only `npc/re/scripts_main.conf` or what the
/// program names instead. In the view these lists import the operator's lists and add the mesh's scripts, so the
/// scripts survive a reload and the tree stays unchanged.
package enum TreeView {
  /// Creates or refreshes the view in `folder`. Returns the root from which to run the map-server, which is `root`
  /// itself for a tree without script lists. All paths are absolute.
  ///
  /// A map-server may be running in the view, so only stale links are removed.
  package static func make(of root: String, in folder: String, scripts: [String], interConfiguration: String = "")
    throws(Fault) -> String
  {
    let lists = try FileManifest(of: root).allScriptLists.filter {
      TreePath.isInside($0) && PrivateFile.exists("\(root)/\($0)")
    }
    guard !lists.isEmpty else { return root }
    let rules = try RuleSet(of: root, interConfiguration: interConfiguration, referencesOnly: true)
    let view = try make(of: rules, in: folder, without: lists)
    let added = (scripts + (rules.map.configuration?.managedScripts ?? [])).map { "npc: \($0)\n" }.joined()
    for list in lists {
      let text = "import: \(root)/\(list)\n" + added
      try TreeWriter.write(Array(text.utf8), to: "\(view)/\(list)", mode: 0o600, isDurable: false)
    }
    return view
  }

  /// A view in which the caller supplies some files.
  package static func make(of root: String, in folder: String, without files: [String], interConfiguration: String)
    throws(Fault) -> String
  {
    try make(
      of: RuleSet(of: root, interConfiguration: interConfiguration, referencesOnly: true), in: folder, without: files)
  }

  private static func make(of rules: RuleSet, in folder: String, without files: [String]) throws(Fault) -> String {
    let root = rules.root
    // Repeating the tree's path gives `../` in a configuration a place inside `folder`.
    let view = folder + root
    try removeStaleLinks(in: folder, for: view)
    try link(root, as: view, except: files)
    for path in rules.referencedPaths.sorted() where path.hasPrefix("../") {
      let target = TreePath.normalized("\(root)/\(path)")
      guard !target.hasPrefix("/.."), PrivateFile.exists(target), !PrivateFile.exists(folder + target) else { continue }
      try PrivateFile.makeFolder(PrivateFile.folder(of: folder + target))
      guard symlink(target, folder + target) == 0 else { throw Fault.unwritable(folder + target) }
    }
    return view
  }

  /// - Parameter replaced: paths below `original` that get no link; the folders above them are real.
  static func link(_ original: String, as view: String, except replaced: [String]) throws(Fault) {
    // A link that an earlier view has left would lead writes into the original.
    unlink(view)
    try PrivateFile.makeFolder(view)
    for path in replaced.map({ "\(view)/\($0)" })
    where kind(of: path) == S_IFLNK && PrivateFile.folder(of: path) == view {
      unlink(path)
    }
    for name in try FolderWalk.names(in: original) where !replaced.contains(name) {
      let (target, path) = ("\(original)/\(name)", "\(view)/\(name)")
      let below = replaced.filter { $0.hasPrefix(name + "/") }.map { String($0.dropFirst(name.count + 1)) }
      // An earlier view may have needed a real folder here.
      if !below.isEmpty || kind(of: path) == S_IFDIR && kind(of: target + "/") == S_IFDIR {
        try link(target, as: path, except: below)
      } else if symlink(target, path) != 0, errno != EEXIST {
        throw Fault.unwritable(path)
      }
    }
  }

  /// Nil if nothing is there.
  private static func kind(of path: String) -> mode_t? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
  }

  /// A stale link leads nowhere, or lies above the view and would lead its writes into the original.
  /// The files that a map-server has created, such as core dumps, stay.
  private static func removeStaleLinks(in path: String, for view: String) throws(Fault) {
    switch kind(of: path) {
    case S_IFLNK where access(path, F_OK) != 0 || view.hasPrefix(path + "/"):
      guard unlink(path) == 0 else { throw Fault.unwritable(path) }
    case S_IFDIR:
      for name in try FolderWalk.names(in: path) { try removeStaleLinks(in: "\(path)/\(name)", for: view) }
      rmdir(path)
    default: break
    }
  }
}
