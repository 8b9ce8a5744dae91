package import Control

/// The latest crashes, and the measures that follow from them. A measure holds only on the shard that has crashed.
package struct CrashBook: Codable, Hashable, Sendable {
  package static let measureLimit: Int = 256
  package static let volunteerLimit: Int = 16
  /// How long a crash counts, and how long a volunteer's measure lasts.
  package static let memorySeconds: UInt64 = 3_600
  /// Of each host.
  private static let strikeLimit: Int = 32

  /// A crash that counts against a character or a script.
  private struct Strike: Codable, Hashable {
    let at: Timestamp
    let shard: String
    let host: HostName
    let trusted: Bool
    let character: UInt32?
    let script: String?
  }

  /// Oldest first.
  package private(set) var crashes: [CrashReport] = []
  package private(set) var measures: [CrashMeasure] = []
  private var strikes: [Strike] = []
  private var lastNumber: Int = 0

  package init() {}

  /// Returns the report with its number. The host with the most reports loses its oldest.
  package mutating func add(_ report: CrashReport, of host: HostName, trusted: Bool) -> CrashReport {
    var crash = report
    lastNumber &+= 1
    (crash.id, crash.host, crash.trusted) = (lastNumber, host, trusted)
    crashes.append(crash)
    guard crashes.count > CrashesRequest.limits.upperBound else { return crash }
    let counts = Dictionary(crashes.map { ($0.host.id, 1) }, uniquingKeysWith: +)
    let most = counts.values.max()
    crashes.remove(at: crashes.firstIndex { counts[$0.host.id] == most } ?? 0)
    return crash
  }

  /// What the bridge itself knows about a report.
  package struct Evidence {
    /// The host owns the shard, or has just done so.
    let isOwner: Bool
    /// The named player is on the shard, or has just left it.
    let hasPlayer: Bool

    package init(isOwner: Bool, hasPlayer: Bool) { (self.isOwner, self.hasPlayer) = (isOwner, hasPlayer) }
  }

  /// Returns a new measure. A script is not blamed for what only one character makes it do.
  package mutating func judge(_ crash: CrashReport, _ evidence: Evidence, at now: Timestamp) -> CrashMeasure? {
    guard crash.wasServing, crash.suspects != nil,
      crash.trusted || evidence.isOwner && (crash.player == nil || evidence.hasPlayer)
    else { return nil }
    let strike = Strike(
      at: now, shard: crash.shard, host: crash.host, trusted: crash.trusted, character: crash.player?.character,
      script: crash.script)
    strikes.removeAll { $0.at.seconds + Self.memorySeconds <= now.seconds }
    let earlier = strikes.filter { $0.shard == crash.shard }.sorted { $0.trusted && !$1.trusted }
    let own = strikes.indices.filter { strikes[$0].host.id == crash.host.id }
    if own.count >= Self.strikeLimit { strikes.remove(at: own[0]) }
    strikes.append(strike)

    var measure = CrashMeasure(id: crash.id, shard: crash.shard, since: now)
    let sameCharacter = earlier.first { $0.character != nil && $0.character == strike.character }
    guard let first = sameCharacter ?? earlier.first(where: { $0.script != nil && $0.script == strike.script }) else {
      return nil
    }
    if sameCharacter != nil { measure.player = crash.player } else { measure.script = crash.script }
    measure.volunteer = [strike, first].first { !$0.trusted }?.host
    if measure.volunteer != nil { measure.until = Timestamp(seconds: now.seconds + Self.memorySeconds) }
    return adopt(measure) ? measure : nil
  }

  private mutating func adopt(_ measure: CrashMeasure) -> Bool {
    guard !measures.contains(where: { MeasureList.Entry($0) == MeasureList.Entry(measure) }) else { return false }
    if let volunteer = measure.volunteer {
      guard measures.count(where: { $0.volunteer?.id == volunteer.id }) < Self.volunteerLimit,
        measures.count < Self.measureLimit
      else { return false }
    } else if measures.count >= Self.measureLimit {
      measures.remove(at: measures.firstIndex { $0.volunteer != nil } ?? 0)
    }
    measures.append(measure)
    return true
  }

  /// It takes two new crashes to bring the measure back.
  package mutating func lift(_ id: Int) -> CrashMeasure? {
    guard let index = measures.firstIndex(where: { $0.id == id }) else { return nil }
    let measure = measures.remove(at: index)
    strikes.removeAll { strike in
      strike.shard == measure.shard
        && measure.player.map { $0.character == strike.character } ?? (strike.script == measure.script)
    }
    return measure
  }

  /// Lifts and returns the measures whose time is up, or whose volunteer is no longer believed.
  package mutating func expire(at now: Timestamp, isBelieved: (HostName) -> Bool) -> [CrashMeasure] {
    measures.filter { $0.until.map { $0 <= now } == true || $0.volunteer.map(isBelieved) == false }
      .compactMap { lift($0.id) }
  }
}
