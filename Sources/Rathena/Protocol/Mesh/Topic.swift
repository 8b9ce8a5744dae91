/// What a `request` to the bridge, or its `reply`, is about. The number travels, so a retired one is never used again,
/// and 0 stands for none. A node ignores a topic that it does not know.
package enum Topic: UInt8, Sendable {
  case logRows = 1
  /// Messages of `Messenger`. A new service uses these, and needs no topic of its own.
  case messenger = 2
  case deploy = 3
  case homeSettings = 9
  case scriptSQL = 16
  case shops = 17
  case tables = 19
  case console = 24
  case crashes = 25
  case records = 26
  case limits = 40
  /// An empty reply starts a host's stopwatch. Requests are of type `DrillAnswers.Report`.
  case drill = 41
  case census = 42
  case mapServerInquiry = 43
  case scriptWaits = 44
  case join = 45
  case sharedSettings = 46
  case rating = 58
  /// The notice of `GameClosure`, a reply without a body.
  case gameClosure = 200
  /// The only topic that a standby bridge takes and answers: lines of log files from the time when it served.
  case standbyLogRows = 201
  /// An `AliasOrder`, as a reply.
  case alias = 202
}
