import DequeModule
import Wire

/// Work of the second lane.
enum SideWork {
  case makeSegment(Segment, head: [UInt8], zeros: Int)
  case zero(UInt64, at: Int, count: Int)
  case snapshotPart([DiskStep])
  case snapshotPublish([DiskStep])
  case delete([StoreFile])
  /// A file that never counted, and may not exist. If it stays, the next start removes it.
  case discard(StoreFile)
  case truncate(StoreFile, Int)
  case scrub([DiskStep])
  case fetch([DiskStep])

  var steps: [DiskStep] {
    switch self {
    case .makeSegment(let segment, let head, let zeros):
      let file = StoreFile.segment(segment.number)
      return [
        .create(file, reserve: segment.size), .zero(file, at: head.count, count: zeros - head.count),
        .write(file, at: 0, head), .sync(file), .syncFolder,
      ]
    case .zero(let number, let offset, let count): return [.zero(.segment(number), at: offset, count: count)]
    case .delete(let files): return files.map { .delete($0) } + [.syncFolder]
    case .discard(let file): return [.delete(file), .syncFolder]
    case .truncate(let file, let size): return [.truncate(file, to: size)]
    case .snapshotPart(let steps), .snapshotPublish(let steps), .scrub(let steps), .fetch(let steps): return steps
    }
  }
}

struct SideJob {
  var number: UInt64
  var work: SideWork
}

extension LogWriter {
  /// Starts the next job of the second lane.
  mutating func goOnAside(_ now: Now, _ effects: inout LogEffects) {
    guard sideJob == nil, let work = sideQueue.popFirst() ?? zerosAhead() else { return }
    sideJob = SideJob(number: nextJob, work: work)
    effects.jobs.append(DiskJob(lane: .side, number: nextJob, steps: work.steps))
    nextJob += 1
  }

  mutating func sideDone(_ number: UInt64, _ reads: [[UInt8]], _ now: Now, _ effects: inout LogEffects) {
    guard let job = sideJob, job.number == number else {
      counters.strayAnswers &+= 1
      return
    }
    sideJob = nil
    switch job.work {
    case .makeSegment(let segment, _, _): segmentMade(segment)
    case .zero(let number, let offset, let count): zerosWritten(number, upTo: offset + count)
    case .snapshotPart: snapshotPartWritten(now, &effects)
    case .snapshotPublish: snapshotPublished(now, &effects)
    case .delete, .discard, .truncate: break
    case .scrub: scrubRead(reads, now, &effects)
    case .fetch: fetchRead(reads, &effects)
    }
  }

  mutating func sideFailed(_ number: UInt64, _ failure: DiskFailure, _ now: Now, _ effects: inout LogEffects) {
    guard let job = sideJob, job.number == number else {
      counters.strayAnswers &+= 1
      return
    }
    sideJob = nil
    switch job.work {
    case .makeSegment(let segment, _, _):
      isPreparing = false
      isPreparingRefused = true
      faults.segment = WriteFaults.Fault(file: .segment(segment.number), failure: failure)
      sideQueue.append(.discard(.segment(segment.number)))
    // Reserved room reads as zeros anyway. If the disk takes no writes, the batches will say so.
    case .zero(let number, let offset, let count): zerosWritten(number, upTo: offset + count)
    case .snapshotPart, .snapshotPublish: snapshotFailed(failure, now, &effects)
    case .scrub: scrubFailed(failure, now, &effects)
    case .fetch: fetchFailed(failure, &effects)
    case .discard, .truncate: counters.removalsFailed &+= 1
    case .delete(let files):
      // The next sync of the folder makes up for the last step.
      guard failure.step < files.count else { return }
      counters.removalsFailed &+= 1
      if !failure.isMissing { undeleted.append(files[failure.step]) }
      if failure.step + 1 < files.count { sideQueue.prepend(.delete(Array(files[(failure.step + 1)...]))) }
    }
  }
}
