import Control
import HostSetup
import RathenaTree

extension Console {
  /// Builds this release's extension into home's map-server, once all hosts run this release.
  ///
  /// The earlier extension still works, so a build that is declined or cannot succeed does not hold up the deploy.
  func upgradeExtension(in root: String, _ order: OrderOptions) throws(Fault) {
    guard try ExtensionCheck.awaitsUpgrade(in: root, extensionFolder: ExtensionSources.shippedFolder) else { return }
    let behind: [MemberReport] = (try connect().ask(MembersRequest()) as MembersReply).members.filter {
      $0.state == .alive && $0.version != ProductVersion.text
    }
    guard behind.isEmpty else {
      return say("note: a later deploy upgrades the extension, after \(Plural.named(behind) { $0.host.shown })")
    }
    guard let build = try ExtensionBuild(root: root) else { return }
    say("checking that the extension of \(ProductVersion.text) compiles ...")
    if let obstacle = try build.obstacle() {
      say("warning: the map-server keeps its earlier extension: \(obstacle.reason)")
      return say("  For details:  " + RequiredExtension(root: root).remedy)
    }
    do throws(Fault) {
      guard try order.confirm(build.step, command: "deploy", self) else { return }
    } catch {
      guard error.code == ErrorCode.orderNotConfirmed.rawValue else { throw error }
      return say("note: the map-server keeps its earlier extension")
    }
    say("building the extension (log: \(build.log)) ...")
    try build.run()
  }
}
