/// Decides which database gets a map-server's statement.
package struct Routing {
  package enum Origin {
    /// rAthena's C++ code, or a fork's.
    case code
    /// The connection of C++ code to the log database. In a trial, scripts use it too.
    case log
    case script
  }

  package enum Target { case host, operators }

  private let ownTables: Set<String>
  private let logTables: Set<String>
  let isVolunteer: Bool
  /// The map-server is on trial.
  package var holdsWrites: Bool = false

  /// - Parameters:
  ///   - ownTables: where rAthena's C++ code keeps a map-server's state, and reads game data.
  ///   - logTables: their rows are forwarded from the host's database.
  package init(ownTables: [String], logTables: [String], isVolunteer: Bool) {
    self.ownTables = Set(ownTables.map { $0.lowercased() })
    self.logTables = Set(logTables.map { $0.lowercased() })
    self.isVolunteer = isVolunteer
  }

  package func target(of outline: StatementOutline, from origin: Origin, isHomeReachable: Bool) -> Target {
    if outline.isMarkedLocal { return .host }
    guard let first = outline.tables.first else {
      let needsNoHome = outline.kind.isHarmless && !outline.readsSession && !outline.starts(with: "use")
      let staysHere =
        outline.starts(with: "set", "names") || isVolunteer && needsNoHome || outline.readsOnlyClock && !isHomeReachable
      return staysHere ? .host : .operators
    }
    switch origin {
    case .code:
      return (outline.kind == .rows ? [first] : outline.tables).allSatisfy(ownTables.contains) ? .host : .operators
    case .log:
      return outline.starts(with: "insert") && logTables.contains(first) && outline.tables.count == 1
        ? .host : .operators
    case .script: return .operators
    }
  }
}
