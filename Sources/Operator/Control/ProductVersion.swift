/// The version of everything in this package; `mesh-node`, `mesh-ctl` and their documents carry it.
package enum ProductVersion {
  /// The only source of the version: client/Makefile reads this line, and the packages ask `mesh-node`.
  package static let text = "0.6.0"
}
