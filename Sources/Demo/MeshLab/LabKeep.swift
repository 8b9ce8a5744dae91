import Control
import Glibc
import Synchronization
import SystemPackage

/// A folder in which a lab outlives its runs: each of them starts the same network again.
package final class LabKeep {
  private struct Record: Codable {
    var options: [String]
    /// Of its hosts, in their order: they know each other by them.
    var ports: [UInt16]
  }

  package let folder: String
  /// What its network was made with, as words of a command line.
  package let options: [String]
  /// Another process runs it now.
  package let isRunning: Bool
  /// `nil`: its network is not made yet.
  package private(set) var ports: [UInt16]?
  /// Locked for as long as this process has it open.
  private let file: Int32

  /// - Parameter options: when there are any, they have to be those of the network that is here.
  package init(_ path: String, options: [String]) throws(LabError) {
    mkdir(path, 0o700)
    do { folder = try Paths.resolved(path) } catch { throw LabError("\(path): \(error)") }
    let recordPath = folder + "/lab.json"
    let others = LabFiles.names(in: folder).filter { $0 != "lab.json" }
    guard others.isEmpty || access(recordPath, F_OK) == 0 else {
      throw LabError("\(folder) holds other files; name a new or an empty folder")
    }
    do { file = try FileDescriptor.creating(recordPath, .readWrite, []).rawValue } catch {
      throw LabError("cannot write \(recordPath): \(error)")
    }
    isRunning = flock(file, LOCK_EX | LOCK_NB) != 0
    let record = LabFiles.read(recordPath).flatMap { JSONLine.decode(Record.self, from: $0) }
    ports = record?.ports
    self.options = record?.options ?? options
    guard options.isEmpty || options == self.options else {
      let words = self.options.isEmpty ? "without options" : "with \(self.options.joined(separator: " "))"
      throw LabError("the mesh in \(folder) was made \(words); leave the options out, or name another folder")
    }
    guard !isRunning, record == nil else { return }
    // Somebody pulled the plug while it was being made.
    for name in others { LabFiles.remove(folder + "/" + name) }
    _ = LabTraces.all.withLock { $0.folders.insert(folder) }
  }

  deinit { close(file) }

  /// The network is complete: from now on the folder stays.
  func keep(_ members: [Lab.Member]) throws(LabError) {
    let ports = members.map(\.port)
    guard self.ports != ports else { return }
    self.ports = ports
    try LabFiles.write(JSONLine.encode(Record(options: options, ports: ports)), to: folder + "/lab.json")
    _ = LabTraces.all.withLock { $0.folders.remove(folder) }
  }
}
