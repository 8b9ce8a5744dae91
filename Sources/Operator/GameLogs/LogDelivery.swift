package import Wire

/// An upload with the sender that the bridge's node has authenticated.
package struct LogDelivery {
  /// No message between a node and its `mesh-logs` is larger.
  package static let sizeLimit: Int = LogUpload.sizeLimit + 1_024

  package let host: HostID
  package let name: String
  /// An encoded `LogUpload`, not checked yet.
  package let upload: [UInt8]
  /// Only its log files count, because a standby must not write to its database.
  package let isForStandby: Bool

  package init(host: HostID, name: String, upload: [UInt8], isForStandby: Bool) {
    (self.host, self.name, self.upload, self.isForStandby) = (host, name, upload, isForStandby)
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.withUnsafeBytes { bytes in
      Result { () throws(WireError) -> LogDelivery in
        var reader = Reader(bytes)
        let (host, isForStandby) = try (reader.hostID(), reader.u8() != 0)
        let name = String(decoding: try reader.take(Int(reader.u8())), as: UTF8.self)
        return LogDelivery(
          host: host, name: name, upload: Array(try reader.take(reader.remaining)), isForStandby: isForStandby)
      }
    }.get()
  }

  package var bytes: [UInt8] {
    let name = name.utf8.prefix(64)
    return written(8) { $0.hostID(host) } + [isForStandby ? 1 : 0, UInt8(name.count)] + name + upload
  }
}
