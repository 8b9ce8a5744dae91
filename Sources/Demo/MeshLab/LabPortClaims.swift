import Glibc

/// Keeps other labs away from ports that a lab has chosen, but may not have bound yet.
///
/// A claim is an abstract socket name, which the kernel frees however the process ends.
final class LabPortClaims {
  /// Ports per claim, so that the demo's whole range needs only 50 descriptors.
  private static let blockSize: UInt16 = 20

  private var handles: [UInt16: Int32] = [:]

  deinit { for handle in handles.values { close(handle) } }

  /// Returns false if another lab has the port.
  func claim(_ port: UInt16) -> Bool {
    let block: UInt16 = port / LabPortClaims.blockSize
    guard handles[block] == nil else { return true }
    let handle: Int32 = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard handle >= 0 else { return false }
    let name: [UInt8] = Array("\0athena-mesh-lab-ports-\(block)".utf8)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
    let size: socklen_t = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
    let result: Int32 = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(handle, $0, size) }
    }
    if result == 0 { handles[block] = handle } else { close(handle) }
    return result == 0
  }
}
