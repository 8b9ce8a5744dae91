package import Wire

/// What `mesh-logs` answers to a message with `$` variables.
package struct VariableAnswer: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case current
    /// The tree names no database.
    case off
    case failed
  }

  package let state: State
  /// Why the state is `failed`, or what was left out. Otherwise empty.
  package let problem: String

  package init(_ state: State, problem: String = "") { (self.state, self.problem) = (state, problem) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      guard let state = State(rawValue: try reader.u8()) else { throw .invalid }
      return VariableAnswer(state, problem: try reader.text(atMost: 1_200))
    }
  }

  package var bytes: [UInt8] {
    written(1_210) { writer in
      writer.u8(state.rawValue)
      writer.reason(problem)
    }
  }
}
