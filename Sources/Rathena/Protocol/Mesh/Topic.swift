/// What a `request` to the bridge, or its `reply`, is about. No topic has the number 0.
///
/// A node ignores a topic that it does not know.
package enum Topic: UInt8, Sendable {
  case logRows = 1
  /// Messages of `Messenger`. A new service uses these, and needs no topic of its own.
  case messenger = 2
  case deploy = 3
  case homeSettings = 9
  case scriptSQL = 16
  case shops = 17
  case tables = 19
  case crashes = 25
  case records = 26
  /// An empty reply starts a host's stopwatch. Requests are of type `DrillAnswers.Report`.
  case drill = 41
  case mapServerInquiry = 43
  case join = 45
  case sharedSettings = 46
  /// The notice of `GameClosure`, a reply without a body.
  case gameClosure = 200
  /// The only topic that a standby bridge takes and answers: lines of log files from the time when it served.
  case standbyLogRows = 201
  /// An `AliasOrder`, as a reply.
  case alias = 202

  // Earlier releases send these, so they must get no new meaning.
  case retired24 = 24
  case retired40 = 40
  case retired42 = 42
  case retired44 = 44
  case retired58 = 58
}
