import GameFiles
import Hashing
package import RathenaProtocol
package import WorldData

/// What a template has loaded, and whether it can serve for other files.
package struct TemplateContent: Equatable, Sendable {
  /// What no deploy can change in a running template.
  package struct Frame: Equatable, Sendable {
    let root: String
    /// Size and time.
    let program: [Int]
    let maps: [String]
    let hasShards: Bool
    let timeZone: GameTimeZone?

    package init(root: String, program: [Int], maps: [String], hasShards: Bool, timeZone: GameTimeZone?) {
      (self.root, self.program, self.maps, self.hasShards, self.timeZone) = (root, program, maps, hasShards, timeZone)
    }
  }

  private let frame: Frame
  private let rules: Digest
  /// The rules that the template has loaded.
  private let databases: [TreeListing.File]
  /// `TreeFiles.ownCheck`
  private let ownFiles: UInt64

  package init(_ frame: Frame, rules: TreeListing, ownFiles: UInt64) {
    (self.frame, self.rules, self.ownFiles) = (frame, rules.digest, ownFiles)
    databases = rules.files.filter { !TemplatePlace.isLoadedByForks($0.path) }
  }

  /// The databases that the template must reload to have the content `new`. `nil`: it must be replaced.
  ///
  /// - Parameter plan: of the last deploy.
  package func reloads(for new: TemplateContent, by plan: ReloadPlan?) -> [String]? {
    guard frame == new.frame else { return nil }
    if let plan, !plan.isEmpty, plan.from == rules, plan.to == new.rules,
      ownFiles == new.ownFiles || !plan.databases.isEmpty
    {
      return plan.databases
    }
    return databases == new.databases && ownFiles == new.ownFiles ? [] : nil
  }
}
