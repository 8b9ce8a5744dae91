import Wire

/// The ways in which the opener of a stream tries to get a connection: one at a time, the most promising first.
struct RoutePlan {
  enum Route {
    case direct
    /// The acceptor connects to the opener.
    case callBack
    case tunnel
  }

  /// TCP repeats a lost SYN after a second.
  private static let patience: UInt64 = Nanoseconds.milliseconds(1_100)

  private let routes: [Route]
  private let attemptTime: UInt64
  private var attempts: Int = 0
  private var endsAt: UInt64 = 0

  static func routes(isOpenerReachable: Bool, isAcceptorReachable: Bool) -> [Route] {
    switch (isOpenerReachable, isAcceptorReachable) {
    case (_, true): [.direct, .callBack, .tunnel]
    case (true, false): [.callBack, .direct, .tunnel]
    case (false, false): [.tunnel, .direct, .tunnel, .callBack]
    }
  }

  /// - Parameter roundTrip: to the acceptor, in milliseconds.
  init(_ routes: [Route], roundTrip: UInt32) {
    self.routes = routes
    attemptTime = RoutePlan.patience + 3 * Nanoseconds.milliseconds(UInt64(roundTrip))
  }

  var current: Route { routes[(attempts - 1) % routes.count] }
  /// Each attempt at a tunnel takes the next relay.
  var earlierTunnels: Int { (0..<attempts - 1).count { routes[$0 % routes.count] == .tunnel } }

  func isOver(at now: UInt64) -> Bool { now >= endsAt }

  mutating func advance(at now: UInt64) {
    attempts += 1
    endsAt = now + attemptTime
  }

  mutating func attemptFailed() { endsAt = 0 }
}
