/// Everything the mesh knows about one kind of frame that the char-server sends. `FrameCatalogue` lists them all.
package struct AnswerRule: Sendable {
  package let command: UInt16
  package let name: String
  /// Nil for a variable length.
  package let length: Int16?
  package let route: AnswerRoute
  /// Set if the answer gives a player something, or completes what the player has paid for.
  package let beneficiary: Beneficiary?

  init(_ command: UInt16, _ name: String, _ length: Int16?, to route: AnswerRoute, valueFor: Beneficiary? = nil) {
    self.command = command
    self.name = name
    self.length = length
    self.route = route
    beneficiary = valueFor
  }
}

/// Where an answer that carries value names its player.
package enum Beneficiary: Hashable, Sendable {
  case account(at: Int)
  case character(at: Int)
}

extension Frame {
  /// Nil unless this is an answer that carries value and names its player.
  package var beneficiary: PlayerIDs? {
    switch FrameCatalogue.beneficiary(of: command) {
    case .account(let offset): (try? u32(at: offset)).map { PlayerIDs(account: $0) }
    case .character(let offset): (try? u32(at: offset)).map { PlayerIDs(character: $0) }
    case nil: nil
    }
  }
}

/// Which map-servers get a frame of the char-server. Numbers are offsets in the frame.
package enum AnswerRoute: Hashable, Sendable {
  case account(at: Int)
  case character(at: Int)
  /// The map-server with the oldest open request of this kind.
  case asker(AnswerKind)
  /// The map-server that sent a whisper under this name.
  case senderName(at: Int)
  /// All of the operator's map-servers, and those of volunteers in the audience.
  case everyone(Audience)
  /// The bridge handles the frame itself.
  case bridge
}

/// Which volunteers may read a frame that a single map-server would always get.
package enum Audience: Hashable, Sendable {
  case all
  /// Hosts with a visitor in this party or guild, or with the character whom the frame is about.
  case members(GroupKind, at: Int, character: Int? = nil)
  /// The same hosts get the member list. Others get a guild's public data, and nothing of a party.
  case roster(GroupKind)
  case character(at: Int)
  case named(at: Int)
  /// Hosts with a GM.
  case staff
}

/// Pairs a request with its answer, which can have several shapes. Several requests can share one answer.
package enum AnswerKind: UInt8, Hashable, Sendable {
  case auth, changeServer, finalSave, keepalive, name, castles, clans, mail, auction, boundItems, mercenary
  case mercenaryDeleted, mercenarySaved, elemental, elementalDeleted, elementalSaved, petDeleted, homunculusDeleted
  case guildStorage
}
