package import Control
package import WorldData

extension WorldTree {
  /// The listing and the rules of a tree on this machine, without a profile.
  package init(reading root: String, interConfiguration: String) throws(Fault) {
    let files = try TreeFiles.read(root, interConfiguration: interConfiguration)
    self.init(files: files)
  }

  package init(files: TreeFiles.Reading) {
    self.init(listing: files.listing, charStatusSize: 0)
    rules = files.rules
  }
}
