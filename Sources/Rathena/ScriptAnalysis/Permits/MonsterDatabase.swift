package import ScriptPermits

/// The ids of `db/mob_db.yml` and its imports. A volunteer's item announcement may name only these monsters.
package struct MonsterDatabase {
  package let ids: Set<UInt16>

  package init(isRenewal: Bool, cache: AnalysisCache = AnalysisCache(), read: TreeReader) throws(ScriptFailure) {
    let database = try YAMLDatabase("db/mob_db.yml", fields: [], isRenewal: isRenewal, cache: cache, read: read)
    ids = Set(database.items.compactMap { UInt16($0.id) })
  }

  /// Adds the ids as the operand of one row, which `WorldRules` reads. Events have no operands, so the row allows none.
  package func added(to table: PermitTable) -> PermitTable {
    guard !ids.isEmpty else { return table }
    var permits: [Permit: PermitScope] = [:]
    for (permit, scope) in table.all { permits[permit] = scope }
    let choices: [TextPattern] = ids.sorted().map { TextPattern(String($0).utf8) }
    permits[Permit(.event, TextPattern("monster ids".utf8), operands: [choices])] = PermitScope.all
    return PermitTable(permits)
  }
}
