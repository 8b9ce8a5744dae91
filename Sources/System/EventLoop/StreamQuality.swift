import UVShim
import Wire

/// The kernel's measurements of a TCP connection.
package struct StreamQuality: Sendable {
  package let roundTripMicroseconds: UInt32
  /// Since the connection opened.
  package let segmentsSent: UInt32
  package let segmentsResent: UInt32
}

extension Loop {
  /// Measures the open connections that were accepted on a TCP port. Takes one system call for each.
  package func qualityOfStreams(acceptedOn ports: [UInt16]) -> [StreamQuality] {
    var streams: [Stream] = []
    withUnsafeMutablePointer(to: &streams) { found in
      uv_walk(
        uv,
        { handle, found in
          guard let handle, let found, handle.pointee.type == UV_TCP, uv_is_closing(handle) == 0 else { return }
          withHandle(handle, as: Handle.self) { owner in
            if let stream = owner as? Stream { found.assumingMemoryBound(to: [Stream].self).pointee.append(stream) }
          }
        }, found)
    }
    return streams.compactMap { ($0.listener?.local?.port).map(ports.contains) == true ? $0.quality : nil }
  }
}

extension Stream {
  /// `nil` unless this is an open TCP connection. Takes one system call.
  package var quality: StreamQuality? {
    var quality = uvshim_tcp_quality()
    guard isOpen, uvshim_read_tcp_quality(uvshim_file_descriptor(base), &quality) == 0 else { return nil }
    return StreamQuality(
      roundTripMicroseconds: quality.round_trip_microseconds, segmentsSent: quality.segments_sent,
      segmentsResent: quality.segments_resent)
  }
}
