/// Rows in which the players and NPCs are on different shards. Each scene is played on the single map-server too.
protocol ShardScene: AnyObject {
  /// The prefix of its rows' names.
  static var name: String { get }
  static var content: SceneContent { get }

  init()
  var rows: [ShardRow] { get }
}

/// One behaviour, described by a text that must be the same on both servers. A row logs in its own players, so that it
/// can run alone. It throws if the behaviour is absent.
struct ShardRow {
  typealias Observation = () throws -> String

  let name: String
  let title: String
  /// The row waits for a long timer, so it begins with its scene and is observed at the end.
  let isSlow: Bool
  /// What the servers may correctly report about the row's disturbance.
  let tolerated: [KnownLine]
  let begin: (ShardCast) throws -> Observation

  init(
    _ name: String, _ title: String, tolerating lines: [KnownLine] = [], play: @escaping (ShardCast) throws -> String
  ) {
    (self.name, self.title, isSlow, tolerated) = (name, title, false, lines)
    begin = { cast in { try play(cast) } }
  }

  init(slow name: String, _ title: String, begin: @escaping (ShardCast) throws -> Observation) {
    (self.name, self.title, isSlow, tolerated, self.begin) = (name, title, true, [], begin)
  }
}
