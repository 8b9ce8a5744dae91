import Glibc
import MeshLab

/// The clock of the bench's map-servers. It runs as usual, and can also be stepped ahead on all of them at once.
final class SteppedClock {
  /// The extension's interval between checkpoints, so that stepping leaves out none of its scans.
  private static let stepNanoseconds: Int64 = 100_000_000
  private static let source: String = String(#filePath.dropLast("SteppedClock.swift".count)) + "stepped_clock.c"

  /// `NAME=value` for a process that is to follow this clock.
  let environment: [String]
  /// A player on each map-server that plays.
  var witnesses: [GameClient] = []
  private let shared: UnsafeMutablePointer<Int64>

  init(folder: String) throws {
    let (library, path) = (folder + "/stepped_clock.so", folder + "/clock-lead")
    try Command.demand(["cc", "-O1", "-shared", "-fPIC", "-o", library, SteppedClock.source, "-ldl"], folder: folder)
    let size = MemoryLayout<Int64>.size
    try Files.replace(path, with: [UInt8](repeating: 0, count: size))
    let file = open(path, O_RDWR | O_CLOEXEC)
    defer { close(file) }
    guard let memory = mmap(nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), memory != MAP_FAILED else {
      throw LabError("cannot map \(path): \(String(cString: strerror(errno)))")
    }
    shared = memory.bindMemory(to: Int64.self, capacity: 1)
    // AddressSanitizer would refuse to start behind a preloaded library, and rAthena does not free everything.
    environment = [
      "ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0", "LD_PRELOAD=\(library)", "MESH_CLOCK_LEAD=\(path)",
    ]
  }

  deinit { munmap(shared, MemoryLayout<Int64>.size) }

  /// Seconds that the clock is ahead of the machine's.
  var lead: Double { Double(shared.pointee) / 1e9 }

  /// Returns once every map-server has run the timers that became due, however busy the machine is.
  func step() throws {
    guard !witnesses.isEmpty else { throw LabError("the clock cannot be stepped without a player on each server") }
    shared.pointee += SteppedClock.stepNanoseconds
    // The request ends the map-server's wait for packets, and the answer leaves after its next round of timers.
    for witness in witnesses {
      witness.discardInbox()
      witness.send(GamePacket(0x0360, .u32(0)))
    }
    for witness in witnesses { try witness.receive(0x007f) }
  }
}
