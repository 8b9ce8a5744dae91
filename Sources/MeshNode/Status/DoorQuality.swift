import Configuration
import Control
import EventLoop

extension Shell {
  /// Of the connections to the map door, which listens on the second port of `network.port_range`.
  func playerConnections() -> PlayerConnections? {
    PlayerConnections(
      loop.qualityOfStreams(acceptedOn: settings.network.ports.first &+ 1).map {
        (Double($0.roundTripMicroseconds) / 1e6, UInt64($0.segmentsSent), UInt64($0.segmentsResent))
      })
  }
}
