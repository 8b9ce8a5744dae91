/// Every constant of the membership that depends on the network, and the formulas that depend on its size.
///
/// Spans are nanoseconds. Figures and formulas: DESIGN 5.3. Limits that protect one host
/// from another and are the same everywhere are in `Limits`.
package struct MembershipSettings: Hashable, Sendable {
  /// One probe per period; also the unit of suspicion. A sick node stretches its own by (1 + local health).
  package var probeInterval: UInt64
  /// Bounds of the time that a direct ping may take before helpers are asked. Within them: 4 × the 99th percentile of
  /// the round trips seen.
  package var directTimeoutFloor: UInt64
  package var directTimeoutCap: UInt64
  /// α: the shortest suspicion is α · max(1, log10 live) probe intervals. 3 is 20 % faster than the customary 4 and,
  /// with confirmation probes, no more often wrong.
  package var suspicionFactor: UInt64
  /// Rumours are sent in steps of this, while there are any.
  package var gossipInterval: UInt64
  /// Our own load is offered again after this much when it has changed by more than 5 %.
  package var loadInterval: UInt64
  /// A load packet tick, and the packets in it.
  package var loadPacketInterval: UInt64
  package var loadPacketsPerTick: Int
  /// A load older than this is unknown, not zero.
  package var loadAgeLimit: UInt64
  /// While tables differ they are compared at least this often, and exchanges that bring nothing are not repeated faster.
  package var syncFloor: UInt64
  /// Now and then somebody who seems dead is greeted, so that a mended partition heals: probability 3 / live per tick.
  package var healInterval: UInt64
  /// How long a leaver goes on answering.
  package var leaveDrain: UInt64
  #if MESH_PLANTED_BUGS
    package var planted: PlantedBugs = []
  #endif

  /// One data centre or a few near each other; the default.
  package static let lan = MembershipSettings(
    probeInterval: Span.seconds(1), directTimeoutFloor: Span.milliseconds(50),
    directTimeoutCap: Span.milliseconds(400), suspicionFactor: 3, gossipInterval: Span.milliseconds(200),
    loadInterval: Span.seconds(1), loadPacketInterval: Span.milliseconds(500), loadPacketsPerTick: 2,
    loadAgeLimit: Span.seconds(10), syncFloor: Span.seconds(60), healInterval: Span.seconds(30),
    leaveDrain: Span.seconds(1))

  /// A quiet network on fast machines: twice the packets, detection in three fifths of the time.
  package static let lanFast = MembershipSettings(
    probeInterval: Span.milliseconds(500), directTimeoutFloor: Span.milliseconds(50),
    directTimeoutCap: Span.milliseconds(200), suspicionFactor: 4, gossipInterval: Span.milliseconds(200),
    loadInterval: Span.seconds(1), loadPacketInterval: Span.milliseconds(500), loadPacketsPerTick: 2,
    loadAgeLimit: Span.seconds(10), syncFloor: Span.seconds(60), healInterval: Span.seconds(30),
    leaveDrain: Span.seconds(1))

  /// Machines of volunteers on lines of their own.
  package static let wan = MembershipSettings(
    probeInterval: Span.seconds(2), directTimeoutFloor: Span.milliseconds(200),
    directTimeoutCap: Span.milliseconds(800), suspicionFactor: 4, gossipInterval: Span.milliseconds(500),
    loadInterval: Span.seconds(2), loadPacketInterval: Span.seconds(1), loadPacketsPerTick: 1,
    loadAgeLimit: Span.seconds(20), syncFloor: Span.seconds(120), healInterval: Span.seconds(60),
    leaveDrain: Span.seconds(3))

  // MARK: Formulas; `live` counts ourselves

  /// α · max(1, log10 live) · probe interval.
  package func suspicionMinimum(live: Int) -> UInt64 {
    let decades = max(1, binaryLogarithm(live) / log2of10)
    return UInt64(Double(suspicionFactor * probeInterval) * decades)
  }

  /// β: the longest suspicion in shortest ones. In a small mesh few can confirm, so it is halved there unless the
  /// network loses packets. `loss` is one way.
  package static func suspicionSpread(live: Int, loss: Double) -> UInt64 { live <= 8 && loss < 0.02 ? 3 : 6 }

  /// K: confirmations after which a suspicion is as short as can be; never more than there are hosts to give them.
  package static func confirmations(live: Int) -> Int { max(0, min(2, live - 2)) }

  /// Q: distinct accusers before a death is believed that we have not found ourselves (DESIGN 5.3). `nil`: never,
  /// because with two live hosts nobody is left to say it.
  package static func quorum(live: Int) -> Int? {
    switch live {
    case ...2: nil
    case 3: 1
    default: 2
    }
  }

  /// R: how often one host passes a rumour on. Grows with the logarithm of the mesh; what is missed, sync repairs.
  package static func retransmits(live: Int) -> Int {
    max(4, 4 * Int((binaryLogarithm(live + 1) / 3.32).rounded(.up)))
  }

  /// W: a rumour has reached everybody it will reach after this long.
  package func disseminationWindow(live: Int) -> UInt64 {
    UInt64(MembershipSettings.retransmits(live: live)) * gossipInterval * 2
  }
}

/// Limits that protect a host from others, the same in every network.
enum Limits {
  /// A gossip message (DESIGN 4.5).
  static let message = 1_188
  /// Entries of the table; the operator admits hosts, so only an operator's mistake comes near it.
  static let members = 16_384
  static let peerBook = 64
  static let roster = 2 << 20

  /// From datagrams, per second (DESIGN 5.4). A roster has its own pace.
  static let newMembersPerSecond = 200
  static let checksPerSecond = 2_000
  static let checksPerForwarder = 500
  /// For hosts that are in no table yet, together: three checks admit one.
  static let checksForStrangers = 1_000
  /// Places in which those hosts are counted: whoever floods us is in the way of one newcomer in so many.
  static let strangerPlaces = 1_024
  /// Signature checks of a roster in one turn: 2 ms at 60 µs each. Then other work gets as long a turn.
  static let rosterChecksPerTurn = 32
  static let rosterPause = Span.milliseconds(2)
  static let rostersPerSecond = 50
  /// A life needs one.
  static let rostersPerHost = 1

  /// Hosts whose metadata we wait for, and how long.
  static let awaited = 256
  static let awaitedFor = Span.seconds(10)
  /// Names in one MetaPull, metadata answered per second, and their size.
  static let metaPull = 32
  static let metadataPerSecond = 500
  /// An exchange of tables names up to 104 hosts; every third is tried twice, because a packet was full.
  static let metadataPerHost = 160
  static let metadata = 512
  static let revocation = 256

  /// Helpers per probe, and probes that we help with at once.
  static let helpers = 3
  static let relays = 64
  /// A host has two questions open, and the places of the two before may not be free yet.
  static let relaysPerAsker = 4
  /// Per second. The fastest profile puts a question and a confirmation every 0.45 s.
  static let helpPerHost = 8
  /// How long we help. A place that is free again at once would be no limit, and no probe takes much more than 2 s
  /// stretched eightfold.
  static let helpTime = Span.milliseconds(50)...Span.seconds(16)
  /// Answers to pings that carry news, per second: a rumour is passed on four times at least, and whoever asks without
  /// end must not use that up.
  static let newsPerHost = 1

  static let syncsServedPerSecond = 4
  /// One that brings what differs, and one that finds nothing more.
  static let syncsPerHost = 2
  static let recordsPerExchange = 8
  static let joinsInFlight = 3
  static let joinsPerSecond = 400
  /// At the start, and again for each name that was found.
  static let joinsPerHost = 4
  static let bootstrapPeers = 128
  static let oneWayMarks = 512
}

/// Spans of time, in nanoseconds.
enum Span {
  static func milliseconds(_ count: UInt64) -> UInt64 { count * 1_000_000 }
  static func seconds(_ count: UInt64) -> UInt64 { count * 1_000_000_000 }
  static func minutes(_ count: UInt64) -> UInt64 { seconds(count * 60) }
  static func hours(_ count: UInt64) -> UInt64 { minutes(count * 60) }
}

let log2of10 = 3.321928094887362

/// log2 of a positive count. By repeated squaring of the mantissa, so that every machine finds the same bits.
package func binaryLogarithm(_ count: Int) -> Double {
  let value = Double(max(1, count))
  var mantissa = value.significand
  var result = Double(value.exponent)
  var digit = 0.5
  for _ in 0..<32 {
    mantissa *= mantissa
    if mantissa >= 2 {
      mantissa /= 2
      result += digit
    }
    digit /= 2
  }
  return result
}
