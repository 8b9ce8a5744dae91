/// Suites that play one after another in one game. Groups run side by side.
struct SuiteGroup {
  /// The plans of these differ only in their contents. A suite that compares rows must come before one that plays on the mesh
  /// alone, because both servers must number their accounts alike.
  private static let shared: [[String]] = [["doors", "races", "bad-days"]]

  /// Those that were selected.
  let suites: [Suite]
  private let members: [Suite]

  /// In the order of `--only`, and otherwise in that of `Suite.all`.
  static func selected(by options: RunOptions) -> [SuiteGroup] {
    let all = Suite.all
    let groups: [SuiteGroup] = all.compactMap { suite in
      let ids = shared.first { $0.contains(suite.id) } ?? [suite.id]
      guard ids[0] == suite.id else { return nil }
      let members = ids.flatMap { id in all.filter { $0.id == id } }
      let suites = members.filter { $0.isSelected(by: options) }
      return suites.isEmpty ? nil : SuiteGroup(suites: suites, members: members)
    }
    func rank(_ group: SuiteGroup) -> Int {
      options.only.firstIndex { word in group.suites.contains { $0.isNamed(by: word) } } ?? 0
    }
    return groups.sorted { rank($0) < rank($1) }
  }

  var name: String { suites.map(\.id).joined(separator: "+") }

  /// The options for its game, in which `only` holds starts of its own tests' names, and no names of parts.
  func narrowing(_ options: RunOptions) -> RunOptions {
    var narrowed = options
    narrowed.only = suites.flatMap { suite in
      options.only.filter(suite.isNamed).map { $0.contains("/") ? $0 : suite.name + "/" }
    }
    return narrowed
  }

  /// It does not depend on the selection, so that a test can be repeated alone in the same world.
  func plan(_ options: RunOptions) -> GamePlan {
    var plan = members[0].plan(options)
    plan.contents = members.flatMap { $0.plan(options).contents }
    return plan
  }
}
