import RathenaProtocol
import Wire

/// Compares what a door sends to its players with the speed of its line.
struct UploadMeter {
  private static let period: UInt64 = Nanoseconds.seconds(3)
  /// A crowd's traffic grows with the square of its size, so a door stops taking players well before its line is full.
  private static let busyShare: Double = 0.6

  private var last: (bytes: UInt64, at: UInt64) = (0, 0)
  private var bitsPerSecond: Double = 0

  mutating func note(_ bytesSent: UInt64, at now: UInt64) {
    guard now &- last.at >= UploadMeter.period else { return }
    bitsPerSecond = Double(bytesSent &- last.bytes) * 8e9 / Double(now &- last.at)
    last = (bytesSent, now)
  }

  /// - Parameter uplink: in bits per second.
  func upload(uplink: UInt64) -> DoorOffer.Upload {
    DoorOffer.Upload(
      megabits: UInt16(clamping: uplink / 1_000_000), isBusy: bitsPerSecond > UploadMeter.busyShare * Double(uplink))
  }
}
