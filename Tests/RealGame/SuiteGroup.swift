/// Suites that play one after another in one game. Groups run side by side.
struct SuiteGroup {
  /// The plans of these differ only in their contents. A suite that compares rows must come before one that plays on the mesh
  /// alone, because both servers must number their accounts alike.
  private static let shared: [[String]] = [["doors", "races", "bad-days"]]

  /// Those that were selected.
  let suites: [Suite]
  private let members: [Suite]

  /// In the order of `Suite.all`.
  static func selected(by options: RunOptions) -> [SuiteGroup] {
    Suite.all.compactMap { suite in
      let names = shared.first { $0.contains(suite.name) } ?? [suite.name]
      guard names[0] == suite.name else { return nil }
      let members = names.flatMap { name in Suite.all.filter { $0.name == name } }
      let suites = members.filter { $0.isSelected(by: options) }
      return suites.isEmpty ? nil : SuiteGroup(suites: suites, members: members)
    }
  }

  var name: String { suites.map(\.name).joined(separator: "+") }

  /// It does not depend on the selection, so that a test can be repeated alone in the same world.
  func plan(_ options: RunOptions) -> GamePlan {
    var plan = members[0].plan(options)
    plan.contents = members.flatMap { $0.plan(options).contents }
    return plan
  }
}
