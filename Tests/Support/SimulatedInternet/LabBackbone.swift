import Glibc
import MeshLab
import Synchronization

/// Routes IPv4 packets between TUN devices, with delay and loss. It runs in a thread, because many kernels lack netem.
final class LabBackbone {
  private struct Line {
    let device: Int32
    /// Nil while the line is cut.
    var address: UInt32?
  }

  private final class Shared: Sendable {
    let lines: Mutex<[Line]> = Mutex([])
    /// The share of packets that are lost.
    let loss: Mutex<Double> = Mutex(0)
    let isOver: Atomic<Bool> = Atomic(false)
  }

  private struct Packet {
    let device: Int32
    let bytes: [UInt8]
    let dueAt: Double
  }

  /// `TUNSETIFF`, and `IFF_TUN | IFF_NO_PI`.
  private static let setInterface: UInt = 0x4004_54ca
  private static let flags: [UInt8] = [0x01, 0x10]
  /// Packets beyond this many on their way are lost.
  private static let queueLimit: Int = 20_000

  private let shared: Shared = Shared()
  private let thread: pthread_t

  /// - Parameters:
  ///   - delay: one way, in seconds.
  ///   - loss: the share of packets that are lost, 0 to 1.
  init(delay: Double, loss: Double) throws(LabError) {
    thread = try LabThread.start { [shared] in LabBackbone.run(shared, delay: delay) }
    setLoss(loss)
  }

  func setLoss(_ share: Double) { shared.loss.withLock { $0 = share } }

  deinit {
    shared.isOver.store(true, ordering: .relaxed)
    pthread_join(thread, nil)
    for line in shared.lines.withLock({ $0 }) { close(line.device) }
  }

  /// Creates a device in the calling thread's namespace, and returns its line number.
  func addLine(device name: String) throws(LabError) -> Int {
    let device = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC)
    var request = [UInt8](repeating: 0, count: 40)
    request.replaceSubrange(0..<name.utf8.count, with: name.utf8)
    request.replaceSubrange(16..<18, with: LabBackbone.flags)
    guard device >= 0, ioctl(device, LabBackbone.setInterface, &request) == 0 else {
      defer { close(device) }
      throw LabError("no TUN device: \(String(cString: strerror(errno)))")
    }
    return shared.lines.withLock {
      $0.append(Line(device: device))
      return $0.count - 1
    }
  }

  func route(_ address: String?, to line: Int) {
    shared.lines.withLock { $0[line].address = address.map { UInt32(bigEndian: inet_addr($0)) } }
  }

  private static func run(_ shared: Shared, delay: Double) {
    var queue: ArraySlice<Packet> = []
    var buffer = [UInt8](repeating: 0, count: 2_048)
    var seed: UInt32 = 1
    while !shared.isOver.load(ordering: .relaxed) {
      var polled = shared.lines.withLock { $0 }.map { pollfd(fd: $0.device, events: Int16(POLLIN), revents: 0) }
      let wait = queue.first.map { max(0, $0.dueAt - LabClock.now) } ?? 0.02
      // `poll` counts whole milliseconds.
      if poll(&polled, nfds_t(polled.count), Int32(wait * 1_000)) == 0, wait < 0.001 { LabClock.pause(wait) }
      let (lines, loss) = (shared.lines.withLock { $0 }, shared.loss.withLock { $0 })
      for (line, result) in zip(lines, polled) where result.revents != 0 {
        while case let count = read(line.device, &buffer, buffer.count), count > 0 {
          let destination = buffer[16..<20].reduce(0) { $0 << 8 | UInt32($1) }
          guard count >= 20, buffer[0] >> 4 == 4, line.address != nil, queue.count < queueLimit,
            let target = lines.first(where: { $0.address == destination }),
            Double(rand_r(&seed)) >= loss * Double(RAND_MAX)
          else { continue }
          queue.append(Packet(device: target.device, bytes: Array(buffer[..<count]), dueAt: LabClock.now + delay))
        }
      }
      while let packet = queue.first, packet.dueAt <= LabClock.now {
        _ = write(packet.device, packet.bytes, packet.bytes.count)
        queue.removeFirst()
      }
    }
  }
}
