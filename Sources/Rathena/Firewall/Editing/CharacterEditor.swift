package import RathenaProtocol
package import Wire

/// One step of an operator's change. `load` is followed by `write` or `cancel` once the character is loaded.
package enum EditCommand: Sendable {
  /// - Parameter disconnects: ends the account's session first, if it has one.
  case load(PlayerKey, storages: [StorageKey], disconnects: Bool)
  case write(CharacterEdit)
  case cancel
  /// Frames that need no character: a mail or a guild storage.
  case send([[UInt8]])
}

package enum EditFailure: Error, Hashable, Sendable {
  case online
  /// The bridge does not serve, or has no idle link to the char-server. Nothing was written.
  case noCharServer
  case unknownCharacter
  /// The char-server did not send all parts. Nothing was written.
  case incomplete
  /// The link broke or the char-server failed during the write, so part of it may have been written.
  case interrupted
  case unknownLayout
  /// The version is from a build with other struct sizes.
  case otherBuild
  /// The held save has no baseline, so its gains cannot be added to the present character.
  case needsOverwrite
}

package enum EditOutcome: Sendable {
  case loaded(CharacterState)
  case done
  case failed(EditFailure)
}

/// Reads and writes an offline character over the char-link, as a map-server would for a shop without a client.
///
/// Each batch of requests ends with a name query for a character that does not exist. The char-server answers in order, so
/// that answer ends the batch.
package struct CharacterEditor {
  /// What the bridge knows at the moment of a step.
  package struct Situation {
    let isLinkIdle: Bool
    let isOnline: Bool

    package init(isLinkIdle: Bool, isOnline: Bool) {
      self.isLinkIdle = isLinkIdle
      self.isOnline = isOnline
    }
  }

  package struct Output {
    package var frames: [[UInt8]] = []
    package var outcome: EditOutcome?
    /// The account's session is to be ended.
    package var disconnects: Bool = false
  }

  private enum Phase {
    case idle
    case leaving(storages: [StorageKey], until: UInt64)
    case loading(CharacterState, wanted: [StorageKey], isAnswered: Bool)
    /// The login-server sends its variables after the batch has ended.
    case awaitingVariables(CharacterState)
    case loaded
    case writing(hasFailed: Bool)
  }

  /// rAthena keeps a player who has just fought for 10 s.
  private static let leavingTime: UInt64 = Nanoseconds.seconds(20)
  private static let loginServerTime: UInt64 = Nanoseconds.seconds(5)

  /// Nil while idle or only sending.
  package private(set) var player: PlayerKey?
  package var entryLayout: EntryLayout = .stock
  private var phase: Phase = .idle
  private var marker: UInt32 = 0
  private var variables: LoadingVariables = LoadingVariables()
  private var loadingSince: UInt64 = 0

  package init() {}

  package var isIdle: Bool { if case .idle = phase { true } else { false } }

  /// The caller runs one edit at a time. A `write` or `cancel` that follows a failure does nothing.
  package mutating func obey(_ command: EditCommand, _ situation: Situation, now: Now) -> Output {
    switch (command, phase) {
    case (.load(let player, let storages, let disconnects), .idle):
      guard situation.isLinkIdle else { return finish(.failed(.noCharServer)) }
      guard disconnects || !situation.isOnline else { return finish(.failed(.online)) }
      self.player = player
      phase = .leaving(storages: storages, until: now.monotonic + CharacterEditor.leavingTime)
      return situation.isOnline ? Output(disconnects: true) : poll(situation, now: now)
    case (.write(let edit), .loaded):
      guard let player, !situation.isOnline else { return finish(.failed(.online)) }
      guard situation.isLinkIdle else { return finish(.failed(.noCharServer), after: [offline(player)]) }
      phase = .writing(hasFailed: false)
      return batch(edit.frames, now)
    case (.cancel, .loaded): return finish(nil, after: situation.isOnline ? [] : player.map { [offline($0)] } ?? [])
    case (.send(let frames), .idle):
      guard situation.isLinkIdle else { return finish(.failed(.noCharServer)) }
      phase = .writing(hasFailed: false)
      return batch(frames, now)
    default: return Output()
    }
  }

  /// Loads the character once its account has left.
  package mutating func poll(_ situation: Situation, now: Now) -> Output {
    if case .awaitingVariables(let state) = phase, now.monotonic > loadingSince + CharacterEditor.loginServerTime {
      return finishLoading(state)
    }
    guard case .leaving(let storages, let until) = phase, let player else { return Output() }
    guard !situation.isOnline, situation.isLinkIdle else {
      return now.monotonic < until ? Output() : finish(.failed(situation.isOnline ? .online : .noCharServer))
    }
    let wanted = Set(storages + StorageKey.usual).sorted()
    phase = .loading(CharacterState(player: player), wanted: wanted, isAnswered: false)
    (self.variables, loadingSince) = (LoadingVariables(), now.monotonic)
    // The autotrade flag, and all three scopes.
    let character = request(Command.authRequest, player, tail: [0, 0, 0, 0, 0, 0, 0, 0, 0, 1])
    let variables = request(Command.askRegistry, player, tail: [1, 1, 1])
    let parts = wanted.map { request(Command.askStorage, head: [$0.table], player, tail: [$0.number, 3]) }
    return batch([character, variables] + parts, now)
  }

  package mutating func linkLost() -> Output {
    switch phase {
    case .idle: Output()
    case .writing: finish(.failed(.interrupted))
    case .leaving, .loading, .awaitingVariables, .loaded: finish(.failed(.noCharServer))
    }
  }

  /// Nil if the frame answers no request of the editor.
  package mutating func receive(_ frame: Frame, _ situation: Situation) -> Output? {
    let isMarker = frame.command == Command.nameAnswer && (try? frame.u32(at: 2)) == marker
    switch phase {
    case .loading(let state, let wanted, let isAnswered):
      guard isMarker else {
        return (try? load(frame, into: state, wanted, isAnswered: isAnswered)) == true ? Output() : nil
      }
      guard let status = state.status else { return finish(.failed(.unknownCharacter)) }
      let isWhole = state.balances.isComplete && wanted.allSatisfy { state.storages[$0] != nil }
      guard isWhole, status.integer(4, as: UInt32.self) == state.player.account else {
        return finish(
          .failed(isWhole ? .unknownCharacter : .incomplete), after: situation.isOnline ? [] : [offline(state.player)])
      }
      phase = .awaitingVariables(state)
      return variables.awaitsLoginServer ? Output() : finishLoading(state)
    case .awaitingVariables(let state):
      guard frame.command == Command.registry, (try? frame.u32(at: 4)) == state.player.account, !situation.isOnline,
        (try? variables.learn(frame)) != nil
      else { return nil }
      return variables.awaitsLoginServer ? Output() : finishLoading(state)
    case .writing(let hasFailed):
      if isMarker { return finish(hasFailed ? .failed(.interrupted) : .done) }
      guard frame.command == Command.storageSaved || frame.command == Command.saveAnswer,
        (try? frame.u32(at: 2)) == player?.account
      else { return nil }
      if frame.command == Command.storageSaved, (try? frame.u8(at: 6)) == 0 { phase = .writing(hasFailed: true) }
      return Output()
    case .idle, .leaving, .loaded: return nil
    }
  }

  private mutating func finishLoading(_ state: CharacterState) -> Output {
    var state = state
    (state.variables, phase) = (variables.result, .loaded)
    return Output(outcome: .loaded(state))
  }

  private mutating func load(_ frame: Frame, into state: CharacterState, _ wanted: [StorageKey], isAnswered: Bool)
    throws(WireError) -> Bool
  {
    var (state, isAnswered) = (state, isAnswered)
    let account = state.player.account
    switch frame.command {
    case Command.authAccepted where try frame.u32(at: 4) == account && !isAnswered:
      (state.status, isAnswered) = (try frame.packed(from: entryLayout.characterStart(in: frame)), true)
    case Command.authRefused where try frame.u32(at: 2) == account && !isAnswered: isAnswered = true
    case Command.registry where try frame.u32(at: 4) == account:
      try state.balances.learn(frame)
      try variables.learn(frame)
    case Command.storage where try frame.u32(at: 5) == account:
      let storage = try frame.packed(from: 10)
      if try frame.u8(at: 9) == 1 { state.storages[StorageKey(table: try frame.u8(at: 4), of: storage)] = storage }
    default: return false
    }
    phase = .loading(state, wanted: wanted, isAnswered: isAnswered)
    return true
  }

  private mutating func batch(_ frames: [[UInt8]], _ now: Now) -> Output {
    // Negative for rAthena, and from the clock, so that no host's query has the same number.
    marker = 0x8000_0000 | UInt32(truncatingIfNeeded: now.monotonic)
    let query = written(6) { [marker] in
      $0.u16(Command.askName)
      $0.u32(marker)
    }
    return Output(frames: frames + [query])
  }

  private mutating func finish(_ outcome: EditOutcome?, after frames: [[UInt8]] = []) -> Output {
    phase = .idle
    player = nil
    return Output(frames: frames, outcome: outcome)
  }

  private func offline(_ player: PlayerKey) -> [UInt8] {
    written(10) { $0.characterFrame(Command.characterOffline, player) }
  }

  private func request(_ command: UInt16, head: [UInt8] = [], _ player: PlayerKey, tail: [UInt8]) -> [UInt8] {
    written(10 + head.count + tail.count) {
      $0.u16(command)
      $0.append(head)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.append(tail)
    }
  }
}
