import Wire

/// The doctor's questions: to each of a few hosts until it has answered, or has had its chances.
extension DoctorRun {
  /// Questions to one host, and when they were asked.
  struct Survey {
    var host: HostID
    var evidence: SurveyEvidence
    var lastAsked: UInt64 = 0
  }

  /// Each of them dials back, and a host takes 64 new connections at once.
  static let surveyLimit: Int = 32
  /// Only the newest question of full size counts, so this is also the longest round trip.
  static let questionPause: UInt64 = 700_000_000
  /// About six seconds: time for a handshake, for a host that is dialling already, and for gossip to suspect a dead one.
  static let questions: Int = 8

  func surveyed(_ host: HostID, wall: UInt64, roundTrip: UInt64, at own: UInt64) {
    guard let index = surveys.firstIndex(where: { $0.host == host }), surveys[index].evidence.ahead == nil else {
      return
    }
    // The answer was written about half a round trip ago.
    let half = Double(roundTrip) / 2e9
    surveys[index].evidence.ahead = (wall >= own ? Double(wall - own) : -Double(own - wall)) / 1e9 + half
    surveys[index].evidence.precision = half
  }
}
