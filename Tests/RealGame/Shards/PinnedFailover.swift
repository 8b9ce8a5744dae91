import Glibc
import MeshLab

extension ShardCast {
  /// Kills the map-servers of pinned shards, and observes their successors. Returns when the shards are back.
  func afterFailover(
    of shards: [String], awaiting players: [GameClient], meanwhile: () throws -> Void = {},
    observe: () throws -> String
  ) throws -> String {
    guard let mesh else {
      try meanwhile()
      return try observe()
    }
    let loads = players.map(\.loads)
    for process in try shards.map(mesh.mapServer) { kill(process, SIGKILL) }
    try meanwhile()
    try stage.loop.wait(for: "the players' return", upTo: Mesh.loadingLimit) {
      zip(players, loads).allSatisfy { $0.loads > $1 }
    }
    try pause()
    let observation = Result(catching: observe)
    try mesh.settle()
    return try observation.get()
  }
}
