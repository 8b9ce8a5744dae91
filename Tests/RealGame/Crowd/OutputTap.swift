import Glibc
import MeshLab
import RathenaProtocol

/// Records what the map-servers write for their players, from the loopback devices of the game's own machines.
///
/// It must begin while no player is in the game.
final class OutputTap {
  /// The output of one player's connection to one map-server.
  final class Stay {
    fileprivate(set) var bytes: [UInt8] = []
    let isOnPlayLink: Bool

    init(isOnPlayLink: Bool) { self.isOnPlayLink = isOnPlayLink }
  }

  /// One direction of a TCP connection that comes from a map-server.
  private final class Flow {
    var next: UInt32
    var early: [UInt32: [UInt8]] = [:]
    /// Nil for a player's own socket.
    var cutter: FrameCutter?
    var decoder: BundleDecoder = BundleDecoder()
    var stays: [PlainConnectionID?: Stay] = [:]

    init(next: UInt32, isPlayLink: Bool) {
      (self.next, cutter) = (next, isPlayLink ? FrameCutter(table: PlayFrame.table) : nil)
    }
  }

  private static let (internetProtocol, forcedReceiveBuffer): (UInt16, Int32) = (0x0800, 33)

  /// In the order of their first bytes.
  private(set) var stays: [Stay] = []
  private let sockets: [Int32]
  /// By machine, addresses and ports. Other flows have nil.
  private var flows: [[UInt8]: Flow?] = [:]
  private var buffer: [UInt8] = [UInt8](repeating: 0, count: 1 << 17)

  init(_ game: Game) throws {
    sockets = try game.mesh.hosts.map { try $0.machine.visit(OutputTap.listenToLoopback) }
    game.loop.repeating(every: 0) { [weak self] in
      try self?.read()
      return self != nil
    }
  }

  deinit { for socket in sockets { close(socket) } }

  private static func listenToLoopback() throws -> Int32 {
    let descriptor = socket(AF_PACKET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    // A sockaddr_ll. Loopback is a namespace's first device.
    let address: [UInt16] = [UInt16(AF_PACKET), internetProtocol.bigEndian, 1, 0, 0, 0, 0, 0, 0, 0]
    var size: Int32 = 256 << 20
    let bound = address.withUnsafeBytes {
      bind(descriptor, $0.assumingMemoryBound(to: sockaddr.self).baseAddress, socklen_t($0.count))
    }
    guard bound == 0, setsockopt(descriptor, SOL_SOCKET, forcedReceiveBuffer, &size, 4) == 0 else {
      throw LabError("cannot capture a machine's loopback device: \(String(cString: strerror(errno)))")
    }
    return descriptor
  }

  private func read() throws {
    for (machine, socket) in sockets.enumerated() {
      while case let count = recv(socket, &buffer, 1 << 17, Int32(MSG_DONTWAIT)), count > 0 {
        guard count >= 40, buffer[0] == 0x45, buffer[9] == IPPROTO_TCP else { continue }
        let (key, start) = ([UInt8(machine)] + buffer[12..<24], 20 + 4 * Int(buffer[32] >> 4))
        let isNewConnection = buffer[33] & 2 != 0
        if isNewConnection { flows.removeValue(forKey: key) }
        guard start < count else { continue }
        let sequence = buffer[24..<28].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        if flows.index(forKey: key) == nil {
          flows.updateValue(OutputTap.flow(startingWith: Array(buffer[start..<count]), at: sequence), forKey: key)
        }
        if case let flow?? = flows[key] { try add(Array(buffer[start..<count]), at: sequence, to: flow) }
      }
    }
  }

  /// A map-server's first packet for a player is 0283.
  private static func flow(startingWith bytes: [UInt8], at sequence: UInt32) -> Flow? {
    if bytes.count == 6, bytes.starts(with: [0x83, 2]) { return Flow(next: sequence, isPlayLink: false) }
    let hasFirstPacket = bytes.starts(with: [2, 0]) && bytes.dropFirst(11).starts(with: [8, 0x83, 2])
    return hasFirstPacket || bytes.withUnsafeBytes(PlayFrame.isAnnounced) ? Flow(next: sequence, isPlayLink: true) : nil
  }

  /// Even loopback repeats and reorders segments.
  private func add(_ segment: [UInt8], at sequence: UInt32, to flow: Flow) throws {
    if segment.count > flow.early[sequence]?.count ?? 0 { flow.early[sequence] = segment }
    while let (start, whole) = flow.early.first(where: { flow.next &- $0.key < 1 << 31 }) {
      flow.early[start] = nil
      try whole.dropFirst(Int(flow.next &- start)).withUnsafeBytes { bytes in
        flow.next &+= UInt32(bytes.count)
        if flow.cutter == nil { record(bytes, of: nil, in: flow) }
        var isSound: Bool = true
        try flow.cutter?.cut(bytes) { frame in
          switch try? PlayFrame(frame) {
          case .data(let connection, let output): record(output, of: connection, in: flow)
          case .shared(let connection, let items):
            isSound = isSound && flow.decoder.expand(items: items) { record($0, of: connection, in: flow) }
          default: break
          }
        }
        guard isSound else { throw LabError("a play link has malformed output") }
      }
    }
  }

  private func record(_ output: UnsafeRawBufferPointer, of connection: PlainConnectionID?, in flow: Flow) {
    let stay = flow.stays[connection] ?? Stay(isOnPlayLink: connection != nil)
    if flow.stays.updateValue(stay, forKey: connection) == nil { stays.append(stay) }
    stay.bytes.append(contentsOf: output)
  }
}
