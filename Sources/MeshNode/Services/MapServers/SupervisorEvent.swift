package import Control
import Logging
import NodeRuntime
package import RathenaMapHost
import RathenaProtocol
import Wire

/// What people are told of this host's map-servers.
package enum SupervisorEvent: Sendable {
  /// `shard`: its name.
  case started(shard: String, MapServer)
  case stopping(shard: String, MapServer, MapServerStop)
  /// `restart`: nanoseconds until the next start; `nil`: there will be none.
  case exited(shard: String, MapServer, MapServerExit, stop: MapServerStop?, restart: UInt64?, lastLines: [String])
  /// It cannot be started until a person has mended this; told once.
  case refused(shard: String, Fault)
  case noPort(shard: String)
  /// More map-servers are wished than a host may have.
  case tooMany(Int)
  /// Of this host's own, and all map-servers are replaced.
  case otherFiles
  /// The answer to a request to reload deployed files. Without success, the map-server is replaced.
  case reloaded(shard: String, isDone: Bool)
  /// A reload found game rules that are not the world's.
  case rulesDiffer(String)
  /// The result of measuring this host's rAthena build.
  case buildMeasured(String, hasProblems: Bool)
  /// At the start of the node, and when it changes.
  case sandbox(SandboxStatus)
  case templateLoaded(seconds: UInt64)
  case templateEnded(String)
  /// Told once for each reason.
  case noTemplate(String)

  package var sentence: String {
    switch self {
    case .started(let shard, let server):
      "the map-server of \(shard) has been started (port \(server.port), process \(server.process.rawValue))"
    case .stopping(let shard, _, let reason): "the map-server of \(shard) is being stopped: \(reason.words)"
    case .exited(let shard, _, let exit, let stop, let restart, let lines):
      "the map-server of \(shard) has ended\(stop == nil ? " by itself" : "") (\(exit.words))"
        + (restart.map { $0 < 1_000_000_000 ? "; it starts again now" : "; it starts again in \($0 / 1_000_000_000) s" }
          ?? "")
        + (stop?.isFailure == false || lines.isEmpty ? "" : "; its last words: " + lines.joined(separator: " | "))
    case .refused(let shard, let fault):
      "the map-server of \(shard) cannot be started: \(fault.sentence)" + fault.notes.map { "; \($0)" }.joined()
    case .noPort(let shard): "the map-server of \(shard) waits: no port is free for it"
    case .otherFiles: "rAthena has other files in conf/import, or another map-server: those that run here are replaced"
    case .reloaded(let shard, true): "the map-server of \(shard) has reloaded the deployed files"
    case .reloaded(let shard, false): "the map-server of \(shard) cannot reload the deployed files, so it is replaced"
    case .rulesDiffer(let difference):
      "map-servers were not reloaded: \(difference). None can start here until you undo the change or publish a new world"
    case .buildMeasured(let text, _): "rAthena build: \(text)"
    case .sandbox(let status): status.sentence + (status.remedy.map { ". \($0)" } ?? "")
    case .templateLoaded(let seconds): "the template has loaded the game in \(seconds) s; map-servers are forked from it"
    case .templateEnded(let ending): "the template has ended (\(ending)); the map-servers go on"
    case .noTemplate(let reason): "each map-server loads the whole game by itself, because \(reason)"
    case .tooMany(let count):
      "\(Plural.of(count, "shard")) without a map-server: a host may have \(MapServerKeeper.limit)"
    }
  }
}

extension MapServerStop {
  var words: String {
    switch self {
    case .notWished: "its shard is not served here any more"
    case .otherFiles: "it is replaced, because a deploy or a reload has changed its maps or files"
    case .moving: "its shard moves, and only shops without a client are left there"
    case .demoted: "another host serves its shard now; it restarts as a standby"
    case .outdated: "a younger process has spoken for its shard"
    case .notLinked: "it has neither called nor printed anything for \(MapServerKeeper.linkLimit / 1_000_000_000) s"
    case .silent: "it has said nothing for \(MapServerKeeper.silenceLimit / 1_000_000_000) s"
    case .nodeEnds: "this node ends"
    }
  }
}

extension MapServerExit {
  var words: String {
    switch self {
    case .code(let code): "exit code \(code)"
    case .signal(let signal): "signal \(signal)"
    }
  }
}

extension EventName {
  static let mapServerStarted = EventName(rawValue: "map-server.started")
  static let mapServerStopping = EventName(rawValue: "map-server.stopping")
  static let mapServerExited = EventName(rawValue: "map-server.exited")
  static let mapServerRenewed = EventName(rawValue: "map-server.renewed")
  static let mapServerRefused = EventName(rawValue: "map-server.refused")
  static let mapServerReloaded: EventName = EventName(rawValue: "map-server.reloaded")
  static let mapServerBuild: EventName = EventName(rawValue: "map-server.build")
  static let mapServerSandbox: EventName = EventName(rawValue: "map-server.sandbox")
  static let mapServerTemplate: EventName = EventName(rawValue: "map-server.template")
}

extension Announcement {
  /// `own`: this host.
  init(_ event: SupervisorEvent, own: HostID) {
    let (name, level, health, code): (EventName, Logger.Level, Health, ErrorCode?) =
      switch event {
      case .started: (.mapServerStarted, .info, .ok, nil)
      case .stopping(_, _, let reason) where reason.isFailure:
        (.mapServerStopping, .warning, .degraded, .mapServerEnds)
      case .stopping: (.mapServerStopping, .info, .ok, nil)
      case .exited(_, _, _, let stop, _, _) where stop?.isFailure ?? true:
        (.mapServerExited, .warning, .degraded, .mapServerEnds)
      case .exited: (.mapServerExited, .info, .ok, nil)
      case .refused(_, let fault): (.mapServerRefused, .error, .unhealthy, ErrorCode(rawValue: fault.code))
      case .otherFiles: (.mapServerRenewed, .notice, .ok, nil)
      case .reloaded: (.mapServerReloaded, .notice, .ok, nil)
      case .rulesDiffer: (.mapServerRefused, .warning, .degraded, .worldTree)
      case .buildMeasured(_, let hasProblems): (.mapServerBuild, hasProblems ? .warning : .info, .ok, nil)
      case .sandbox(let status) where status.isComplete: (.mapServerSandbox, .info, .ok, nil)
      case .sandbox: (.mapServerSandbox, .warning, .ok, .checkSandbox)
      case .templateLoaded: (.mapServerTemplate, .info, .ok, nil)
      case .templateEnded, .noTemplate: (.mapServerTemplate, .notice, .ok, nil)
      case .noPort, .tooMany: (.mapServerRefused, .error, .degraded, .mapServerRefused)
      }
    self.init(name: name, level: level, health: health, subject: own, text: event.sentence, code: code)
  }
}
