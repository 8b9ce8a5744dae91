/// What a `ParityRun` needs of the side that it disturbs: a mesh or the bench.
protocol ParityDisturber {
  /// Waits until a disturbance may begin. Returns whether that made the players load their maps again.
  @discardableResult
  func settle() throws -> Bool
  /// Returns the action that causes the disturbance.
  func plan(_ disturbance: Disturbance, editedScript: String) throws -> () throws -> Void
  /// Texts for the log if these players are back late.
  func diagnose(_ players: [GameClient]) throws -> [String]
}
