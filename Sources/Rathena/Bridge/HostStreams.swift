import RathenaProtocol
import Wire

/// Maps the stream numbers of each host to the multiplexer's.
struct HostStreams {
  struct Origin: Hashable {
    let host: HostID
    let number: UInt32
  }

  /// Map-servers and standbys of one host.
  private static let hostLimit: Int = 1_024

  private var streams: [Origin: StreamID] = [:]
  private var origins: [StreamID: Origin] = [:]
  private var last: UInt64 = 0

  subscript(host: HostID, number: UInt32) -> StreamID? { streams[Origin(host: host, number: number)] }
  subscript(stream: StreamID) -> Origin? { origins[stream] }

  /// In ascending order. Nil: of all hosts.
  func origins(of host: HostID?) -> [Origin] {
    streams.keys.filter { host == nil || $0.host == host }.sorted { ($0.host, $0.number) < ($1.host, $1.number) }
  }

  /// Nil when the number is in use or the host is at its limit.
  mutating func open(_ host: HostID, _ number: UInt32) -> StreamID? {
    let origin = Origin(host: host, number: number)
    guard streams[origin] == nil, streams.keys.count(where: { $0.host == host }) < HostStreams.hostLimit else {
      return nil
    }
    last &+= 1
    streams[origin] = StreamID(last)
    origins[StreamID(last)] = origin
    return StreamID(last)
  }

  mutating func close(_ host: HostID, _ number: UInt32) -> StreamID? {
    guard let id = streams.removeValue(forKey: Origin(host: host, number: number)) else { return nil }
    origins[id] = nil
    return id
  }

  /// The address announced to other map-servers. It is unroutable (198.18.0.0/15, RFC 2544), because players go through
  /// doors and a map-server exits when it is told its own address.
  static func address(of stream: StreamID) -> LinkAddress {
    LinkAddress(ipv4: 0xc612_0000 | UInt32(truncatingIfNeeded: stream.rawValue & 0x1_ffff), port: 5121)
  }
}
