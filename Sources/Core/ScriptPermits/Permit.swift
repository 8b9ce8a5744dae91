package import Wire

/// One thing that a signed script can do beyond its own map-server.
package struct Permit: Hashable, Sendable {
  /// Signed worlds contain these numbers. Each case says what its subject is.
  package enum Kind: UInt8, Sendable {
    /// A forwarded command. The operands are the calling NPC and the arguments.
    case call
    /// The key of a shared value, without an array index, that scripts change.
    case write
    /// The key of a variable that every map-server sets for itself at start-up.
    case initialise
    /// An NPC on one of the shard's maps that has variables.
    case own
    /// An NPC of another shard, of which the shard needs a copy.
    case copy
    /// The event of a monster or waiting room.
    case event
    /// The event of a player's timer.
    case timer
    /// An NPC whose code needs no class 0 rights after a wait without a player, or with one.
    case resume, resumeWithPlayer
    /// An `@` command. The operands are its event and its two levels.
    case bind
    /// A shop whose list or handler scripts change. For a market, the operands may be an item and its price.
    case shop
    /// The source of an NPC that is created at run time.
    case duplicate
  }

  /// Stands for the generated name of an instance's NPC or of a run-time duplicate.
  package static let generatedNPC: String = "dup_"

  package let kind: Kind
  package let subject: TextPattern
  /// The alternatives for each operand. Without any, all operands are allowed.
  package let operands: [[TextPattern]]

  package init(_ kind: Kind, _ subject: TextPattern, operands: [[TextPattern]] = []) {
    (self.kind, self.subject, self.operands) = (kind, subject, operands)
  }

  func accepts(folded values: [[UInt8]]) -> Bool {
    operands.isEmpty
      || operands.count == values.count
        && zip(operands, values).allSatisfy { choices, value in choices.contains { $0.matches(folded: value) } }
  }
}

/// The shards that have a permit.
package enum PermitScope: Hashable, Sendable {
  case all
  case shards(Set<ShardID>)

  package func union(_ other: PermitScope) -> PermitScope {
    guard case .shards(let own) = self, case .shards(let others) = other else { return .all }
    return .shards(own.union(others))
  }

  package func contains(_ shard: ShardID) -> Bool {
    if case .shards(let shards) = self { shards.contains(shard) } else { true }
  }
}
