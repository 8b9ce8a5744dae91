import Wire

/// The doctor's questions of full size: one to each of a few hosts until it has answered, or has had its chances.
extension DoctorRun {
  /// Questions of full size to one host, and when they were asked.
  struct Survey {
    var host: HostID
    var evidence: SurveyEvidence
    var lastAsked: UInt64 = 0
  }

  /// Four lost in a row are no accident.
  static let questions = 4
  static let questionPause: UInt64 = 400_000_000
  /// How long to wait for a sign of life from a host that has not answered.
  static let hearingLimit: UInt64 = 5_000_000_000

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
