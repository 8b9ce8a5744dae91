import RathenaDoor
import Wire

/// What `libmeshclient` sends to a door. Segmentation must not change the requests.
enum ClientTunnelFuzz {
  static var seeds: [[UInt8]] {
    let zeros = [UInt8](repeating: 0, count: 80)
    let frames: [(kind: UInt8, body: [UInt8])] = [
      (1, [1] + zeros), (2, [0x7d, 0]), (3, zeros), (4, [1, 0] + zeros), (5, zeros), (6, zeros), (7, []),
    ]
    return frames.map { [$0.kind, UInt8($0.body.count), 0, 0, 0] + $0.body + [7, 0, 0, 0, 0] }
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    var (whole, parts) = (TunnelReader(), TunnelReader())
    let middle = bytes.count / 2
    let halves = [bytes[..<middle], bytes[middle...]].map { UnsafeRawBufferPointer(rebasing: $0) }
    let requests = try? halves.flatMap { try parts.read($0) }
    precondition(requests == (try? whole.read(bytes)), "segmentation has changed the requests")
  }
}
