import RathenaFirewall
import RathenaProtocol
import Wire

/// Chooses the map door that keeps a player's socket: at login, and when the player re-enters.
struct DoorChoice {
  /// In milliseconds of round trip: what a player pays for a door that outlives the map's owner, and the least gain for
  /// which a player changes doors.
  private static let allowance: Int = 5
  /// In Mbit/s, for a door that has not said. Beyond `greatestUpload` the processor is the limit, and a claim gains nothing.
  private static let (usualUpload, greatestUpload): (UInt16, UInt16) = (100, 250)

  let directory: DoorDirectory
  let arrivals: Arrivals
  let multiplexer: Multiplexer
  let mesh: any MeshView

  /// Without a proven door the player gets an unproven one, since the alternative is a certain failure.
  func atLogin(of account: UInt32, from side: PlayerSide, owner: HostID?) -> (door: DoorAddress?, isProven: Bool) {
    let proven = admitted(directory.doors(for: side, mesh))
    var doors = proven.isEmpty ? admitted(directory.unprovenDoors(mesh)) : proven
    // A standby does not know which accounts are GMs.
    if !multiplexer.isActive || multiplexer.needsTrustedDoor(account: account), !doors.prefer(\.isTrusted) {
      doors.prefer { $0.host == mesh.ownHost }
    }
    doors.prefer { directory.state(of: $0.host) == .open }
    if arrivals.needsOwnDoor(account, at: mesh.now.monotonic) { doors.prefer { $0.host == mesh.ownHost } }
    return (best(of: doors, for: account, owner: owner), !proven.isEmpty)
  }

  /// The doors that players from this side can be moved to.
  func openDoors(for side: PlayerSide) -> [DoorAddress] {
    admitted(directory.doors(for: side, mesh)).filter {
      directory.state(of: $0.host) == .open && mesh.reaches($0.host)
    }
  }

  /// A move never shows a GM's login to a volunteer.
  func suits(_ door: DoorAddress, _ account: UInt32) -> Bool {
    door.isTrusted || !multiplexer.needsTrustedDoor(account: account)
  }

  /// Nil when the player stays. `isEnding`: this bridge is about to stop, and would lose players who are between doors.
  func atReEntry(_ question: DoorQuestion, isEnding: Bool) -> DoorAddress? {
    let (current, owner) = (question.door.host, question.owner)
    func next() -> DoorAddress? {
      let doors = openDoors(for: question.side).filter {
        $0.host != current && $0.host != question.doubted && suits($0, question.account)
      }
      return best(of: doors, for: question.account, owner: owner)
    }
    if directory.mustLeave(current, isEnding: isEnding) { return next() }
    guard !isEnding, followsOwner(question.account),
      let before = directory.roundTrip(from: current, to: owner), before > DoorChoice.allowance, let door = next(),
      let after = directory.roundTrip(from: door.host, to: owner)
    else { return nil }
    // The player's distance to each door is unknown, so only a door beside the owner is sure to shorten the path.
    return after <= DoorChoice.allowance && before - after > DoorChoice.allowance ? door : nil
  }

  /// Whether the player changes doors for a shorter path.
  func followsOwner(_ account: UInt32) -> Bool {
    // A GM who has been on a volunteer's map would lose the powers at a second door.
    multiplexer.settings.prefersNearDoors && !multiplexer.needsTrustedDoor(account: account)
      && arrivals.mayChangeDoors(account, at: mesh.now.monotonic)
  }

  private func admitted(_ doors: [DoorAddress]) -> [DoorAddress] {
    doors.filter { multiplexer.firewall.quarantined[$0.host] == nil }
  }

  /// Whole players per Mbit/s of upload.
  private func load(of door: DoorAddress) -> Int {
    let upload = min(directory.upload(of: door.host)?.megabits ?? DoorChoice.usualUpload, DoorChoice.greatestUpload)
    return multiplexer.scene.sessions.doors.count(at: door.host) / max(1, Int(upload))
  }

  private func best(of candidates: [DoorAddress], for account: UInt32, owner: HostID?) -> DoorAddress? {
    var doors = candidates
    doors.prefer { directory.upload(of: $0.host)?.isBusy != true }
    if multiplexer.settings.prefersNearDoors, let owner,
      let least = doors.compactMap({ directory.roundTrip(from: $0.host, to: owner) }).min()
    {
      doors.prefer { directory.roundTrip(from: $0.host, to: owner) ?? .max <= least + DoorChoice.allowance }
    }
    // A door on another host survives the failure of the map's owner.
    doors.prefer { $0.host != owner }
    let leastLoad = doors.map(load).min()
    doors.prefer { load(of: $0) == leastLoad }
    func rank(_ door: DoorAddress) -> (UInt64, HostID) {
      (mix64(door.host.rawValue ^ UInt64(account) << 16), door.host)
    }
    return doors.max { rank($0) < rank($1) }
  }
}

extension [DoorAddress] {
  /// Keeps the preferred doors, unless there are none.
  @discardableResult fileprivate mutating func prefer(_ isPreferred: (DoorAddress) -> Bool) -> Bool {
    let preferred = filter(isPreferred)
    if !preferred.isEmpty { self = preferred }
    return !preferred.isEmpty
  }
}
