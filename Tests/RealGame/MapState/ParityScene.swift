/// Players and game state that some rows observe. Each scene exists twice: on the single map-server and on the mesh.
///
/// The steps run in the order below, `setUp` and `end` once and the others for each disturbance. Initialisers must not play.
protocol ParityScene: AnyObject {
  /// The prefix of its rows' names.
  static var name: String { get }
  static var content: SceneContent { get }
  static var disturbances: Set<Disturbance> { get }

  init(_ stage: Stage)
  var rows: [ParityRow] { get }

  /// Creates state that must survive all disturbances in turn.
  func setUp() throws
  /// Changes state, so that a stale copy would show.
  func prepare() throws
  /// Starts what lasts less than a minute. It must be quick.
  func startTimers() throws
  /// Starts what lasts less than 30 s, once all scenes have started their other timers.
  func startShortTimers() throws
  /// Acts in the last moment before the disturbance.
  func interrupt() throws
  /// After the rows, also if none was selected: ends what would keep a player from answering.
  func tidyUp() throws
  /// After the last disturbance: ends what would outlast the players, because another suite may use the game.
  func end() throws
}

extension ParityScene {
  static var disturbances: Set<Disturbance> { Disturbance.ofShards }
  func setUp() throws {}
  func prepare() throws {}
  func startTimers() throws {}
  func startShortTimers() throws {}
  func interrupt() throws {}
  func tidyUp() throws {}
  func end() throws {}
}
