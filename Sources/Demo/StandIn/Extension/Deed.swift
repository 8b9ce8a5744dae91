/// A command by which a player of a fake map-server moves value between characters and the map.
enum Deed: String {
  case drop = "@drop"
  case pickUp = "@pick"
  case killBoss = "@boss"
  /// Sells one item to another player of the map-server.
  case trade = "@trade"

  static let price: UInt32 = 7

  /// False when the deed is impossible, and nothing has changed.
  func carryOut(by actor: inout GameCharacter, with partner: inout GameCharacter?, on ground: inout FakeField.Ground)
    -> Bool
  {
    switch self {
    case .drop where actor.items > 0:
      actor.items -= 1
      ground.items += 1
    case .pickUp where ground.items > 0 && actor.items < .max:
      ground.items -= 1
      actor.items += 1
    case .killBoss where ground.kills < FakeField.bosses && actor.zeny <= .max - FakeField.bounty:
      ground.kills += 1
      ground.items += 1
      actor.zeny += FakeField.bounty
    case .trade where actor.items > 0 && actor.zeny <= .max - Deed.price:
      guard let buyer = partner, buyer.zeny >= Deed.price, buyer.items < .max else { return false }
      partner?.zeny -= Deed.price
      partner?.items += 1
      (actor.zeny, actor.items) = (actor.zeny + Deed.price, actor.items - 1)
    default: return false
    }
    ground.deeds += 1
    return true
  }
}
