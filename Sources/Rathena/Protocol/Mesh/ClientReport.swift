package import Hashing
package import Wire

/// What a client with `libmeshclient` says about its connection and its files. A modified client can say anything.
package struct ClientReport: Hashable, Sendable {
  package enum FileCheck: UInt8, Sendable { case notRun, passed, failed }

  package var roundTripMicroseconds: UInt32 = 0
  package var jitterMicroseconds: UInt32 = 0
  package var longestSilenceMilliseconds: UInt32 = 0
  package var resumes: UInt16 = 0
  package var fileCheck: FileCheck = .notRun
  package var differingFiles: UInt16 = 0
  /// The world whose list the files were checked against.
  package var worldVersion: UInt64 = 0

  package static let size: Int = 25

  package init() {}

  package init(from reader: inout Reader) throws(WireError) {
    (roundTripMicroseconds, jitterMicroseconds) = (try reader.u32(), try reader.u32())
    (longestSilenceMilliseconds, resumes) = (try reader.u32(), try reader.u16())
    (fileCheck, differingFiles, worldVersion) = try (reader.choice(), reader.u16(), reader.u64())
  }

  package func write(into writer: inout Writer) {
    for value in [roundTripMicroseconds, jitterMicroseconds, longestSilenceMilliseconds] { writer.u32(value) }
    writer.u16(resumes)
    writer.u8(fileCheck.rawValue)
    writer.u16(differingFiles)
    writer.u64(worldVersion)
  }
}

/// Something that a client fetches from a door by its hash.
package struct ClientObject: Hashable, Sendable {
  package static let catalogue: UInt8 = 1
  package static let map: UInt8 = 2

  package let type: UInt8
  package let hash: Digest

  package init(type: UInt8, hash: Digest) {
    self.type = type
    self.hash = hash
  }
}

/// The latest reports of a door's clients, counted.
package struct ReportTally: Hashable, Sendable {
  /// Players by their round trip: under 100 ms, under 250 ms, and more.
  package var good: Int = 0
  package var fair: Int = 0
  package var poor: Int = 0
  /// Players whose session has been resumed at least once.
  package var resumed: Int = 0
  package var filesPassed: Int = 0
  package var filesFailed: Int = 0

  static let size: Int = 12

  package init() {}

  package mutating func add(_ report: ClientReport) {
    switch report.roundTripMicroseconds {
    case ..<100_000: good += 1
    case ..<250_000: fair += 1
    default: poor += 1
    }
    if report.resumes > 0 { resumed += 1 }
    if report.fileCheck == .passed { filesPassed += 1 }
    if report.fileCheck == .failed { filesFailed += 1 }
  }

  init(from reader: inout Reader) throws(WireError) {
    (good, fair, poor) = try (Int(reader.u16()), Int(reader.u16()), Int(reader.u16()))
    (resumed, filesPassed, filesFailed) = try (Int(reader.u16()), Int(reader.u16()), Int(reader.u16()))
  }

  func write(into writer: inout Writer) {
    for count in [good, fair, poor, resumed, filesPassed, filesFailed] { writer.u16(UInt16(clamping: count)) }
  }
}
