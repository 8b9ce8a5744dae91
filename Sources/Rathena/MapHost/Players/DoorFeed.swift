import DequeModule
import RathenaProtocol
import Wire

/// The map-servers' output that waits for one door, with a queue for each player.
struct DoorFeed {
  private struct Queue {
    var output: WaitingOutput = WaitingOutput()
    /// How many more turns skip the batch, because they may hold the answer to the player's last packet.
    var promptTurns: Int = 0
    var isDue: Bool = false
    var hasEnded: Bool = false
    var isForced: Bool = false

    var count: Int { output.count }

    /// Call after new output. Returns whether the queue has become due.
    mutating func becomesDue(mayWait: Bool) -> Bool {
      guard !isDue, !mayWait || promptTurns > 0 || count >= OutputBundle.sectionLimit else { return false }
      (isDue, promptTurns) = (true, max(0, promptTurns - 1))
      return true
    }
  }

  /// The groups' batches take turns. An answer would otherwise wait while the door writes to the whole crowd.
  static let groups: UInt64 = 5
  /// Of one queue. rAthena lets 1 MiB wait for a client, besides the kernel's buffers.
  private static let backlogLimit: Int = 2 << 20
  /// The map-server may be in the middle of a round when a packet arrives, and that round's output may come in two reads.
  private static let promptTurns: Int = 3
  private static let bundleSize: Int = 16 << 10

  let door: HostID
  private var queues: [UInt64: Queue] = [:]
  /// They take turns, so that on a full link all players fall behind alike and still share their packets.
  private var due: Deque<UInt64> = []
  private var encoder: BundleEncoder = BundleEncoder()

  init(door: HostID) { self.door = door }

  var hasDueOutput: Bool { !due.isEmpty }

  /// False when the stream has more output than may wait.
  mutating func append(_ output: UnsafeRawBufferPointer, to stream: UInt64, table: FrameTable?, mayWait: Bool) -> Bool {
    func append(to queue: inout Queue) -> (Bool, Int) {
      encoder.add(output, to: &queue.output, table: table)
      return (queue.becomesDue(mayWait: mayWait), queue.count)
    }
    let (isNewlyDue, count) = append(to: &queues[stream, default: Queue()])
    if isNewlyDue { due.append(stream) }
    return count <= DoorFeed.backlogLimit
  }

  mutating func noteInput(on stream: UInt64) { queues[stream, default: Queue()].promptTurns = DoorFeed.promptTurns }

  /// Makes the waiting output of one group due. Returns whether other output still waits.
  mutating func endBatch(of group: UInt64) -> Bool {
    var (streams, hasMore): ([UInt64], Bool) = ([], false)
    for (stream, queue) in queues where queue.count > 0 && !queue.isDue {
      if stream % DoorFeed.groups == group { streams.append(stream) } else { hasMore = true }
    }
    for stream in streams.sorted() { makeDue(stream) }
    return hasMore
  }

  /// The door hears of the end after the stream's last output.
  mutating func end(_ stream: UInt64, isForced: Bool, _ effects: inout RathenaEffects) {
    guard queues[stream]?.count ?? 0 > 0 else {
      remove(stream)
      return effects.send(isForced ? .forcedOut(stream) : .ended(stream), to: door)
    }
    queues[stream]?.hasEnded = true
    queues[stream]?.isForced = isForced
    if queues[stream]?.isDue == false { makeDue(stream) }
  }

  mutating func remove(_ stream: UInt64) {
    guard var queue = queues.removeValue(forKey: stream) else { return }
    encoder.discard(&queue.output)
    if queue.isDue { due.removeAll { $0 == stream } }
  }

  /// Sends due output until about `room` bytes are used.
  mutating func send(room: Int, inBundles: Bool, _ effects: inout RathenaEffects) {
    var (room, ended): (Int, [UInt64]) = (room, [])
    while room > 0, hasDueOutput {
      let message = effects.buffer.store(maximum: DoorFeed.bundleSize + OutputBundle.encodedSectionLimit) { writer in
        guard inBundles else { return writeNext(asSection: false, into: &writer, ended: &ended) }
        writer.u8(OutputBundle.kind)
        while hasDueOutput, writer.count < DoorFeed.bundleSize {
          writeNext(asSection: true, into: &writer, ended: &ended)
        }
      }
      effects.toPlayerLinks.append((door, message))
      room -= message.count
    }
    for stream in ended { end(stream, isForced: queues[stream]?.isForced == true, &effects) }
  }

  private mutating func writeNext(asSection: Bool, into writer: inout Writer, ended: inout [UInt64]) {
    let stream = due.removeFirst()
    guard let index = queues.index(forKey: stream) else { preconditionFailure("a due stream has no queue") }
    func write(_ queue: inout Queue) {
      if asSection {
        encoder.writeSection(from: &queue.output, of: stream, into: &writer)
      } else {
        PlayerMessage.toClient(stream, UnsafeRawBufferPointer(start: nil, count: 0)).write(into: &writer)
        encoder.writeBytes(from: &queue.output, into: &writer)
      }
      queue.isDue = queue.count > 0
      if queue.isDue { due.append(stream) } else if queue.hasEnded { ended.append(stream) }
    }
    write(&queues.values[index])
  }

  private mutating func makeDue(_ stream: UInt64) {
    queues[stream]?.isDue = true
    due.append(stream)
  }
}
