package import Control

/// The refusals of a tree whose map-server lacks the extension.
package struct RequiredExtension {
  private let root: String

  package init(root: String) { self.root = root }

  /// The commands that install the extension and rebuild. A build would replace a wrapper.
  package var remedy: String {
    let rebuild = ExtensionSources.hasWrapper(in: root) ? ", and rebuild" : " && (\(RebuildCommand.text(for: root)))"
    return "mesh-ctl rathena write \(Quoting.shell(root)) --extension" + rebuild
  }

  package func refusal(_ reason: String) -> Fault {
    Fault(.extensionLost, ["reason": reason], notes: ["To fix it:  " + remedy])
  }
}
