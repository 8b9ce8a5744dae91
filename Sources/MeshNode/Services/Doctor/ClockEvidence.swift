package import Control
import SecureChannel
import Wire

/// What the clock check goes by: other hosts' clocks, and the moments that the operator has signed.
package struct ClockEvidence {
  /// Beyond this peers refuse certificates that have begun just now or end soon.
  static let tolerated = Double(Certificate.clockSkew)
  /// A clock that somebody keeps right is within a fraction of a second; the rest is for hosts that are asked while they
  /// are busy.
  static let usual = 5.0

  /// Unix seconds.
  package var now: UInt64
  /// The certificate that begins last of all that are known.
  package var newest: (name: String, notBefore: UInt64)?
  package var surveys: [SurveyEvidence] = []

  package init(now: UInt64) { self.now = now }

  private static let fix: String = "sudo timedatectl set-ntp true"

  /// A clock is called wrong only if more than half of all clocks, this one included, agree on another time.
  package var finding: Finding {
    let told = surveys.filter { $0.ahead != nil }.sorted { $0.offset < $1.offset }
    let differing = told.filter { abs($0.offset) > ClockEvidence.usual + $0.precision }
    let note = "this machine says \(Timestamp(seconds: now)); peers tolerate 120 s of difference"
    let lines = differing.prefix(5).map { "the clock of \($0.name) is \(ClockEvidence.words($0.offset)) this one" }
    func isMajority(_ clocks: Int) -> Bool { 2 * clocks > told.count + 1 }
    func status(_ seconds: Double) -> Finding.Status { abs(seconds) >= ClockEvidence.tolerated ? .fail : .warn }

    let agreeing = told.count - differing.count
    let isConfirmed = agreeing > 0 && isMajority(agreeing + 1)
    if let newest, newest.notBefore > now &+ Certificate.clockSkew {
      let evidence = ["the certificate of \(newest.name) begins at \(Timestamp(seconds: newest.notBefore))", note]
      let lead = "\(newest.notBefore - now) s"
      return isConfirmed
        ? Finding(
          .clock, .fail, "most clocks agree, but a certificate was signed by one that was \(lead) or more ahead",
          evidence: evidence, fix: "\(ClockEvidence.fix)      (on the operator's machine)")
        : Finding(.clock, .fail, "this clock is behind by at least \(lead)", evidence: evidence, fix: ClockEvidence.fix)
    }
    guard !told.isEmpty else {
      return Finding(.clock, .skip, "not proved: no other host has told its time", evidence: [note])
    }
    guard let farthest = differing.max(by: { abs($0.offset) < abs($1.offset) }) else {
      let middle = told[told.count / 2]
      return Finding(
        .clock, .ok,
        "\(Figures.short(abs(middle.offset))) from the clocks of \(Plural.of(told.count, "other host")) "
          + "(middle one, +/- \(Figures.short(middle.precision)))")
    }
    if isConfirmed {
      return Finding(
        .clock, .warn,
        "the clock of \(farthest.name) is \(ClockEvidence.words(farthest.offset)) those of \(Plural.hosts(agreeing + 1))",
        evidence: differing.count > 1 ? lines : [], fix: "\(ClockEvidence.fix)      (on \(differing.names))")
    }
    for other in differing {
      let alike = differing.filter { abs($0.offset - other.offset) <= ClockEvidence.usual }
      guard isMajority(alike.count) else { continue }
      let ahead = alike[alike.count / 2].offset
      return Finding(
        .clock, status(ahead),
        "this clock is \(ClockEvidence.words(-ahead)) the clocks of \(Plural.of(alike.count, "other host"))",
        evidence: [note], fix: ClockEvidence.fix)
    }
    return Finding(
      .clock, status(farthest.offset),
      "the clocks of this host and \(farthest.name) differ by \(Figures.short(abs(farthest.offset))), and no majority "
        + "tells which is right", evidence: lines + [note],
      fix: "\(ClockEvidence.fix)      (here and on \(differing.names))")
  }

  private static func words(_ ahead: Double) -> String {
    "\(Figures.short(abs(ahead))) \(ahead < 0 ? "behind" : "ahead of")"
  }
}

extension SurveyEvidence {
  fileprivate var offset: Double { ahead ?? 0 }
}
