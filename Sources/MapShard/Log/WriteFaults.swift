/// The work of a log that the disk has refused. Each fault lasts until that work has succeeded.
///
/// A failed sync is never just repeated, because the kernel may have dropped the data and would report success. The log
/// still has everything in memory: it writes a batch again in full, and makes a segment or a snapshot as a new file.
struct WriteFaults {
  struct Fault {
    let file: StoreFile
    let failure: DiskFailure
  }

  var batch: Fault?
  var segment: Fault?
  var snapshot: Fault?

  /// The first one that is more than a lack of space.
  var error: Fault? { WriteFaults.error(batch) ?? WriteFaults.error(segment) ?? WriteFaults.error(snapshot) }

  /// Nil if they keep nothing out. A fault beside the log stops it only when the log needs that file.
  ///
  /// - Parameter isInstalling: later records wait for a snapshot.
  func admission(hasSegment: Bool, isInstalling: Bool) -> LogAdmission? {
    let install: Fault? = isInstalling ? snapshot : nil
    if batch?.failure.isFull == false || install?.failure.isFull == false { return .failed }
    if segment?.failure.isFull == false, !hasSegment { return .failed }
    return batch != nil || install != nil || segment?.failure.isFull == true ? .full : nil
  }

  private static func error(_ fault: Fault?) -> Fault? { fault?.failure.isFull == false ? fault : nil }
}
