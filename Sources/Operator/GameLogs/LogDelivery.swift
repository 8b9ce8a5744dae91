package import Wire

/// An upload with the sender that the bridge's node has authenticated.
package struct LogDelivery {
  /// No message between a node and its `mesh-logs` is larger.
  package static let sizeLimit: Int = LogUpload.sizeLimit + 1_024

  package let host: HostID
  package let name: String
  /// An encoded `LogUpload`, not checked yet.
  package let upload: [UInt8]

  package init(host: HostID, name: String, upload: [UInt8]) {
    (self.host, self.name, self.upload) = (host, name, upload)
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.withUnsafeBytes { bytes in
      Result { () throws(WireError) -> LogDelivery in
        var reader = Reader(bytes)
        let host = try reader.hostID()
        let name = String(decoding: try reader.take(Int(reader.u8())), as: UTF8.self)
        return LogDelivery(host: host, name: name, upload: Array(try reader.take(reader.remaining)))
      }
    }.get()
  }

  package var bytes: [UInt8] {
    let name = name.utf8.prefix(64)
    return written(8) { $0.hostID(host) } + [UInt8(name.count)] + name + upload
  }
}
