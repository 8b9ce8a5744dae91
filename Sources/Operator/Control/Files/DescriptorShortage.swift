import Glibc
import SystemPackage

/// Tells whether a node can open no further file or connection.
package enum DescriptorShortage {
  /// libuv gives up a spare descriptor for a moment, to turn a client away.
  private static let slack: Int = 1

  package static var ofThisProcess: Fault? {
    do {
      try FileDescriptor.reading("/dev/null") { _ in }
    } catch let error as Errno where error == .tooManyOpenFiles || error == .tooManyOpenFilesInSystem {
      return Fault(.descriptorsShort, ["reason": "\(error)"])
    } catch {}
    return nil
  }

  /// Nil also if this user may not count its descriptors: before Linux 6.2, only root may.
  package static func of(process: Int32) -> Fault? {
    let (folder, label): (String, String) = ("/proc/\(process)", "Max open files")
    let limits: [UInt8] = (try? FileDescriptor.reading(folder + "/limits") { try $0.content(upTo: 4_096) }) ?? []
    let line: Substring? = String(decoding: limits, as: UTF8.self).split(separator: "\n").first { $0.hasPrefix(label) }
    var listing: stat = stat()
    guard let limit = line?.dropFirst(label.count).split(separator: " ").first.flatMap({ Int($0) }),
      stat(folder + "/fd", &listing) == 0
    else { return nil }
    let count: Int = (try? Paths.names(in: folder + "/fd").count) ?? Int(listing.st_size)
    guard count + slack >= limit else { return nil }
    return Fault(.descriptorsShort, ["reason": "process \(process) has \(count) open, and its limit is \(limit)"])
  }
}
