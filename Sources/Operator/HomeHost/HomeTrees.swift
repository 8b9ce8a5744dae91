package import Configuration
package import Control
import Glibc
import KeyStore
import RathenaTree

/// A home candidate's three copies of rAthena's folder (docs/design/home.md). All methods block.
///
/// The servers run from the private `served` tree, which follows home's in the background. People edit the `workspace`,
/// which only commands change. `base` is what the two last had in common, and so tells which side has changed a file.
package struct HomeTrees: Sendable {
  /// For rsync. A link that leads out of the tree becomes a file, and the node's systemd unit forbids set-id bits.
  package static let copyOptions: [String] =
    ["--recursive", "--times", "--perms", "--chmod=ug-s", "--links", "--copy-unsafe-links", "--modify-window=-1"]
    + ["--delete-delay", "--delay-updates", "--force"]
    + ["/.git", "/.mesh-backup", "/.*.pid", "/core", "/core.[0-9]*", "/log", "*.o", "*.a"].map { "--exclude=" + $0 }
  /// In the served tree and the base.
  static let stampName: String = ".mesh-stamp"

  package let workspace: String
  package let folder: HomeFolder
  /// The operator has made the workspace.
  package let isFirstHome: Bool
  /// The node's folders inside the workspace, relative to it. They hold keys, and these copies.
  private let ownFolders: [String]

  /// All paths are absolute.
  package init(workspace: String, folder: HomeFolder, nodeFolder: String, keysFolder: String) {
    (self.workspace, self.folder) = (workspace, folder)
    isFirstHome = workspace != HomeFolder.copiedTree(inNodeFolder: nodeFolder)
    ownFolders = [nodeFolder, keysFolder, folder.dataFolder].filter { $0.hasPrefix(workspace + "/") }
      .map { String($0.dropFirst(workspace.count)) }
  }

  package init(_ settings: Settings, nodeFolder: String) throws(Fault) {
    try self.init(
      workspace: PrivateFile.whole(settings.operatorTree),
      folder: HomeFolder(dataFolder: PrivateFile.whole(settings.node.dataDirectory)),
      nodeFolder: PrivateFile.whole(nodeFolder), keysFolder: PrivateFile.whole(settings.node.keysDirectory))
  }

  package var served: String { folder.servedTree }
  var base: String { folder.path + "/base" }
  /// Exists while the base may have edits that home has never had.
  private var guessMark: String { folder.path + "/base-guessed" }
  package var isReady: Bool { PrivateFile.exists(folder.treeMark) }

  var isWorkspaceEmpty: Bool { (try? Paths.names(in: workspace))?.isEmpty ?? !PrivateFile.exists(workspace) }

  /// Rises whenever a command changes the served tree. It is 0 before the first one.
  static func stamp(of tree: String) -> UInt64 {
    let bytes: [UInt8] = (try? TreePath.content(stampName, in: tree, limit: 32)) ?? []
    return UInt64(String(decoding: bytes, as: UTF8.self)) ?? 0
  }

  // MARK: In the background

  /// There is no served tree yet, but the workspace has the whole game: at the first home, and on a candidate that
  /// release 0.5.0 has set up. Other hosts wait for home's tree.
  package var needsPreparation: Bool {
    !isReady && (isFirstHome || PrivateFile.exists(folder.path + "/tree-copied"))
  }

  /// Makes the first served tree from the workspace.
  package func prepare() throws(Fault) {
    guard needsPreparation else { return }
    try copyWorkspace(to: served, isDeploy: false)
    try recordBase()
    try PrivateFile.replace(guessMark, with: [])
    try markReady()
  }

  /// After each complete copy of home's tree. A workspace is made only where there is none.
  package func noteCopy() throws(Fault) {
    if !isReady, isWorkspaceEmpty {
      let script: String =
        #"rm -rf "$2.new" && cp -a "$1" "$2.new" && rm -f "$2.new"/{log,"$3"} && mv -T "$2.new" "$2""#
      try run(script, [served, workspace, HomeTrees.stampName])
      try recordBase()
    } else if !isReady {
      try copyWorkspace(to: base, isDeploy: false)
      try PrivateFile.replace(guessMark, with: [])
    }
    if PrivateFile.exists(guessMark) { try removeOwnEditsFromBase() }
    if !isReady { try markReady() }
  }

  /// This host is home, so the other hosts get all that its served tree has.
  package func trustBase() { unlink(guessMark) }

  /// A file that home lacks, or has in an older version, was edited here.
  private func removeOwnEditsFromBase() throws(Fault) {
    for path in try TreeEntry.differences(between: base, and: served) {
      let (own, homes): (TreeEntry, TreeEntry) = (TreeEntry(path, in: base), TreeEntry(path, in: served))
      guard own.isLeaf, !homes.isLeaf || own.modified > homes.modified else { continue }
      guard unlink(own.place) == 0, !homes.isLeaf || link(homes.place, own.place) == 0 else {
        throw Fault.unwritable(own.place)
      }
    }
    trustBase()
  }

  private func markReady() throws(Fault) {
    try run(#"ln -sfT "$1/log" "$2/log" && sync -f ."#, [workspace, served])
    try PrivateFile.replace(folder.treeMark, with: [])
  }

  // MARK: In a command

  /// Gives the servers the workspace, which must have all of `TreeUpdate`. The other candidates then fetch it.
  package func share(at now: Timestamp) throws(Fault) {
    try serveWorkspace(at: now)
    try recordBase()
  }

  /// Also on a host that is not home. The base stays, because the other candidates may never get these edits.
  package func serveWorkspace(at now: Timestamp) throws(Fault) {
    let stamp: UInt64 = max(now.seconds, max(HomeTrees.stamp(of: served), HomeTrees.stamp(of: base)) &+ 1)
    try copyWorkspace(to: served, isDeploy: true)
    try PrivateFile.replace("\(served)/\(HomeTrees.stampName)", with: Array("\(stamp)".utf8))
  }

  /// Large files are hard links. Small ones are copies, because rsync changes a file's mode in place.
  func recordBase() throws(Fault) {
    let script: String = #"rsync --min-size=1M --link-dest="$1" "${@:3}" "$1/" "$2/" && rsync "${@:3}" "$1/" "$2/""#
    try run(script, [served, base] + HomeTrees.copyOptions)
  }

  /// A link that leads nowhere would fail the copy. Exit code 24 means a vanished file, and 23 an unreadable one,
  /// which must not keep a node from serving.
  private func copyWorkspace(to target: String, isDeploy: Bool) throws(Fault) {
    let script: String = #"""
      find -L "$1" \( -name .git -o -samefile . \) -prune -o -type l -printf '- /%P\0' 2>/dev/null \
      | tr '*[\\\n\0' '????\n' >dangling
      rsync --exclude-from=dangling "${@:4}" "$1/" "$2/" || [[ $? = $3 ]]
      """#
    let excluded: [String] = (ownFolders + ["/" + HomeTrees.stampName]).map { "--exclude=" + $0 }
    let options: [String] = HomeTrees.copyOptions + excluded + (isDeploy ? ["--fsync"] : [])
    try run(script, [workspace, target, isDeploy ? "24" : "2[34]"] + options)
  }

  func run(_ script: String, _ arguments: [String]) throws(Fault) {
    let log: String = folder.path + "/tree.log"
    truncate(log, 0)
    try folder.run(script, arguments, log: log)
  }
}
