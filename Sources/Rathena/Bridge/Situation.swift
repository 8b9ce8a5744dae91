import RathenaProtocol

extension Multiplexer {
  /// What it knows of a player, for whoever looks for a mistake.
  package func situation(of account: UInt32) -> String {
    let character = presence.row(account: account)?.player.character ?? logins[account]?.player.key.character
    let door = door(of: account)
    return """
      bridge: row \(presence.row(account: account).map { "\($0.state) at \($0.reign)" } ?? "none"), \
      holder \(character.flatMap { holders.holder(of: $0) }.map { "\($0)" } ?? "none"), \
      login \(logins[account] != nil), auth \(expected.hasAuth(account: account)), vouched \(vouched[account] != nil), \
      door \(door.flatMap { doors[$0] }.map { "\($0)" } ?? "none")
      """
  }
}
