import MeshLab
import Synchronization

/// Makes threads wait until a rule lets them join those that are already inside.
final class Admission<Guest: Equatable & Sendable>: Sendable {
  private let inside: Mutex<[Guest]> = Mutex([])
  private let fits: @Sendable (_ guest: Guest, _ others: [Guest]) -> Bool

  init(_ fits: @escaping @Sendable (_ guest: Guest, _ others: [Guest]) -> Bool) { self.fits = fits }

  func admitting<Value>(_ guest: Guest, _ body: () throws -> Value) rethrows -> Value {
    while !enter(guest) { LabClock.pause(0.1) }
    defer { inside.withLock { guests in _ = guests.firstIndex(of: guest).map { guests.remove(at: $0) } } }
    return try body()
  }

  private func enter(_ guest: Guest) -> Bool {
    inside.withLock { others in
      let isWelcome = fits(guest, others)
      if isWelcome { others.append(guest) }
      return isWelcome
    }
  }
}
