import MeshLab

/// A player who buys one ware again and again.
final class Buyer: CustomStringConvertible {
  /// What happens once, while a purchase is under way.
  enum Fate {
    case stays
    /// Closes the client.
    case leaves
    /// Another player's script names the buyer in `warpchar`.
    case isWarped
    /// Another player's script hits the buyer's cell with `areawarp`.
    case isSwept
  }

  /// Seconds after which a click or a command is repeated, because those during a re-entry are dropped.
  private static let patience: Double = 3

  let client: GameClient
  /// Those that a merchant has confirmed.
  private(set) var purchases: Int = 0
  private let ware: Ware
  private let town: Int
  private let fate: Fate
  private let usher: GameClient
  /// When the fate strikes next.
  private var fateAt: Double = .infinity
  private var hasLeft: Bool = false
  private var clickedAt: Double = -.infinity

  /// - Parameter usher: stands in the buyer's town, and runs the scripts that warp.
  init(of ware: Ware, in town: Int, fate: Fate, usher: GameClient, on stage: Stage) throws {
    (self.ware, self.town, self.fate, self.usher) = (ware, town, fate, usher)
    let place: Stage.Place = Ware.towns[town]
    let cell = Stage.Place(place.map, place.x + (fate == .isSwept ? 1 : 0), place.y)
    client = try stage.newPlayer(.init(place: cell, items: [Ware.coupon: Ware.coupons]))
  }

  var description: String { "\(client.name) (\(ware), \(Ware.towns[town].map), \(fate))" }

  var hasMetFate: Bool {
    switch fate {
    case .stays: true
    case .leaves: hasLeft
    case .isWarped, .isSwept: client.map != Ware.towns[town].map
    }
  }

  func meetFate(at time: Double) { fateAt = time }

  /// Never waits.
  func step() {
    guard client.isOnMapServer else { return }
    client.declineDialogue()
    let receipts: Int = client.takeAll { $0.text(after: "bought=") }.count
    purchases += receipts
    if receipts > 0 || LabClock.now > clickedAt + Buyer.patience { click() }
    if !hasMetFate, usher.isOnMapServer, LabClock.now >= fateAt { strike() }
  }

  func tally() throws -> Tally { try Tally(client.insist("tally_\(ware)", meanwhile: client.declineDialogue)) }

  private func click() {
    guard let here = Ware.towns.firstIndex(where: { $0.map == client.map }), !client.isEntering,
      let merchant = client.view.unit(named: ware.merchantName(in: here))
    else { return }
    client.click(merchant.id)
    clickedAt = LabClock.now
  }

  private func strike() {
    // Until a login is complete, a single map-server does not find the character either.
    if fate == .isWarped, client.isEntering { return }
    fateAt = LabClock.now + Buyer.patience
    let goal: Int = Ware.town(after: town)
    switch fate {
    case .stays: break
    case .leaves:
      client.disconnect()
      hasLeft = true
    case .isWarped: usher.say("@parity sent send_char \(client.character) \(goal)")
    case .isSwept: usher.say("@parity sent send_cell \(Ware.towns[town].x + 1) \(goal)")
    }
  }
}
