import DequeModule
import RathenaProtocol
import Wire

/// Frames that the char-server does not have yet, or not surely, in order. Of the saves of one kind of one character only the
/// newest is kept (what it replaces would be overwritten anyway); of final saves and registry changes all are.
struct WaitingFrames {
  struct Entry: Equatable {
    fileprivate(set) var frame: PackedFrame
    /// Nil for what no map-server waits for.
    let stream: StreamID?
    /// Whose map-server has made it, and then others who are through with their own only when the char-server has it: those to
    /// whose map-servers the character has come with it (`goesAlong`), and whose saves it replaces.
    fileprivate(set) var reigns: [Reign]
    var reign: Reign { reigns[0] }
    /// Whose save it is; nil for what no outbox keeps.
    fileprivate let character: UInt32?
    /// The same of a pet's or a homunculus' save, which names no character.
    fileprivate let account: UInt32?
    /// The account that this frame saves or sets offline, if the frame names it.
    fileprivate let changedAccount: UInt32?
    /// Wall time since when it waits.
    let at: UInt64
    fileprivate let save: SaveKind?
    /// Nil for what has not been sent.
    var proof: Proof?
    /// It has replaced a sent save, of which the database may have only a part.
    fileprivate(set) var replacesSentSave: Bool = false
    /// Of those that it has replaced after they were sent: they are on their way all the same.
    fileprivate var replacedBytes = 0
    fileprivate var frameBytes: Int { frame.frameSize + replacedBytes }
  }

  /// TCP does not say what a process has read; an answer does.
  struct Proof: Equatable {
    /// When this request is answered, the char-server has worked off the frame (`ExpectedAnswers.settled`).
    let request: UInt64
    /// Everything of the reign up to this sequence was sent before.
    let handled: UInt64
  }

  /// Small frames cost more than their bytes.
  static let countLimit = 131_072

  /// Nil where an entry has been replaced.
  private var entries: Deque<Entry?> = []
  /// How many entries have left the front. Places in `newest` count from the first of those.
  private var popped: Int = 0
  private var newest: [SaveKind: Int] = [:]
  /// As they are kept.
  private(set) var bytes = 0
  /// As the char-server gets them.
  private(set) var frameBytes = 0
  private(set) var count = 0
  private(set) var counts: [Reign: Int] = [:]
  /// How many entries change each account, and each character.
  private var accounts: [UInt32: Int] = [:]
  private var characters: [UInt32: Int] = [:]

  func count(of reign: Reign) -> Int { counts[reign] ?? 0 }

  func contains(_ kind: SaveKind) -> Bool { newest[kind] != nil }

  func contains(anyOf commands: [UInt16], where isMatch: (Frame) -> Bool = { _ in true }) -> Bool {
    entries.contains {
      guard let frame = $0?.frame, commands.contains(frame.bytes.withUnsafeBytes(Command.of)) else { return false }
      return (try? frame.unpacked(table: .toCharServer) { isMatch($0) }) ?? true
    }
  }

  /// Whether a frame would change what a load of this player finds.
  func changes(_ player: PlayerKey) -> Bool { accounts[player.account] != nil || characters[player.character] != nil }

  var isEmpty: Bool { count == 0 }

  /// Wall time since when the first one waits.
  var since: UInt64? { first?.at }

  var first: Entry? { entries.lazy.compactMap(\.self).first }

  /// False when `limit` bytes would be exceeded: the frame is not kept. A limit of `.max` lifts `countLimit` too.
  mutating func append(
    _ frame: Frame, packed: PackedFrame? = nil, stream: StreamID?, reigns: [Reign], at wall: UInt64, limit: Int,
    proof: Proof? = nil
  ) -> Bool {
    let kind = SaveKind(frame)
    let old = kind.flatMap { newest[$0.replaced] }.flatMap { entries[$0 - popped] }
    let packed = packed ?? PackedFrame(frame)
    guard bytes - (old?.frame.bytes.count ?? 0) + packed.bytes.count <= limit,
      old != nil || limit == .max || count < WaitingFrames.countLimit
    else { return false }
    let ids = SaveKind.isKept(frame.command) ? try? frame.subject() : nil
    let changedAccount = frame.command == Command.characterOffline ? try? frame.subject().account : ids?.account
    append(
      Entry(
        frame: packed, stream: stream, reigns: reigns, character: ids?.character,
        account: ids?.character == nil ? ids?.account : nil, changedAccount: changedAccount, at: wall, save: kind,
        proof: proof))
    return true
  }

  /// The character's saves, in order, when he comes to a map-server of `reign` with them: it too is only through with its
  /// own when the char-server has these.
  mutating func goesAlong(_ player: PlayerKey, to reign: Reign) -> [PackedFrame] {
    guard changes(player) else { return [] }
    var frames: [PackedFrame] = []
    for place in entries.indices
    where entries[place]?.character == player.character || entries[place]?.account == player.account {
      guard let entry = entries[place] else { continue }
      frames.append(entry.frame)
      guard !entry.reigns.contains(reign) else { continue }
      entries[place]?.reigns.append(reign)
      counts[reign, default: 0] += 1
    }
    return frames
  }

  /// `replacement` returns a save of the same kind and size, or nil to keep the save.
  mutating func replaceSaves(of character: UInt32, with replacement: (PackedFrame) -> PackedFrame?) {
    for place in entries.indices {
      guard let entry = entries[place], entry.character == character, let frame = replacement(entry.frame) else {
        continue
      }
      bytes += frame.bytes.count - entry.frame.bytes.count
      entries[place]?.frame = frame
    }
  }

  private mutating func append(_ entry: Entry) {
    var entry = entry
    if let old = entry.save.flatMap({ newest.removeValue(forKey: $0.replaced) }), let replaced = entries[old - popped] {
      entries[old - popped] = nil
      discount(replaced)
      if replaced.proof != nil || replaced.replacesSentSave { entry.replacesSentSave = true }
      if entry.proof != nil { entry.replacedBytes = replaced.frameBytes }
      // Whoever made that one is through with it when the char-server has this one.
      for reign in replaced.reigns where !entry.reigns.contains(reign) { entry.reigns.append(reign) }
    }
    if entries.count > 2 * count + 1_024 { closeUp() }
    if let kind = entry.save, !kind.isFinal { newest[kind] = popped + entries.count }
    entries.append(entry)
    bytes += entry.frame.bytes.count
    frameBytes += entry.frameBytes
    count += 1
    for reign in entry.reigns { counts[reign, default: 0] += 1 }
    if let account = entry.changedAccount { accounts[account, default: 0] += 1 }
    if let character = entry.character { characters[character, default: 0] += 1 }
  }

  mutating func popFirst() -> Entry? {
    while let entry = entries.popFirst() {
      popped += 1
      guard let entry else { continue }
      if let kind = entry.save { newest[kind] = nil }
      discount(entry)
      return entry
    }
    removeAll()
    return nil
  }

  /// The first one, if the answer to this request shows that the char-server has it.
  mutating func popFirst(provenBy request: UInt64) -> Entry? {
    guard let proof = first?.proof, proof.request <= request else { return nil }
    return popFirst()
  }

  /// What went through a link that is lost waits again, in front of what has not been sent.
  mutating func putBack(_ sent: WaitingFrames) {
    let rest = entries
    self = sent
    for case let entry? in rest { append(entry) }
  }

  mutating func removeAll() { self = WaitingFrames() }

  private mutating func discount(_ entry: Entry) {
    bytes -= entry.frame.bytes.count
    frameBytes -= entry.frameBytes
    count -= 1
    for reign in entry.reigns { counts.countDown(reign) }
    if let account = entry.changedAccount { accounts.countDown(account) }
    if let character = entry.character { characters.countDown(character) }
  }

  /// Takes out the places of what was replaced or is gone.
  private mutating func closeUp() {
    entries.removeAll { $0 == nil }
    popped = 0
    for (place, entry) in entries.enumerated() {
      if let kind = entry?.save, !kind.isFinal { newest[kind] = place }
    }
  }
}

extension Dictionary where Value == Int {
  mutating func countDown(_ key: Key) { if let left = self[key] { self[key] = left > 1 ? left - 1 : nil } }
}
