package import Control
import Glibc
import KeyStore
import RathenaTree

/// Files of one folder, packed by `find`, `tar` and `gzip`. Links are followed, so an archive needs nothing outside it.
package struct Archive {
  struct Listing {
    let file: String
    /// Changes with the name, size, time or mode of any file.
    let stamp: String
    /// A line for each entry that this user may not read.
    let omissions: [String]
  }

  private let root: String
  /// An expression of `find` for what is left out, with everything below it.
  private let exclusion: [String]

  /// An rAthena tree without its logs, object files and core dumps.
  ///
  /// - Parameter others: folders that may lie in the tree, and do not belong to it.
  package static func tree(_ root: String, without others: [String]) -> Archive {
    let paths = ["./log/*", "./core", "./core.[0-9]*", "./.*.pid", "./src/*.[oa]", "./3rdparty/*.o", "*/lost+found"]
    let tests = paths.map { ["-path", $0] } + others.filter(PrivateFile.exists).map { ["-samefile", $0] }
    return Archive(root: root, exclusion: Array(tests.joined(separator: ["-o"])))
  }

  /// Entries of a folder. Those that are missing are passed over.
  ///
  /// - Parameter patterns: for `find -path`, relative to the folder.
  package static func entries(_ patterns: [String], of root: String) -> Archive {
    let wanted = patterns.flatMap { [["-path", "./" + $0], ["-path", "./\($0)/*"]] }.joined(separator: ["-o"])
    return Archive(root: root, exclusion: ["!", "("] + wanted + [")"])
  }

  func list(in scratch: String) throws(Fault) -> Listing {
    let (file, log) = (scratch + "/files", scratch + "/find.log")
    let (stamp, denied): (String, String) = (scratch + "/stamp", "Permission denied")
    let kinds: [String] =
      ["!", "-readable", "!", "-type", "l", "-fprintf", "/dev/stderr", "find: '%p': \(denied)\n", "-prune", "-o"]
      + ["-type", "d", "-fprint0", file, "-fprintf", stamp, "%p\\0", "-o"]
      + ["-type", "f", "-fprint0", file, "-fprintf", stamp, "%p %s %T@ %C@ %m\\0"]
    let start: [String] = ["env", "LC_ALL=C", "find", "-L", ".", "-ignore_readdir_race", "-mindepth", "1", "("]
    let process = try Tool.start(start + exclusion + [")", "-prune", "-o"] + kinds, in: root, log: log)
    let outcome = Result { () throws(Fault) in try process.finish(within: Tool.timeLimit) }
    let said: [UInt8] = try TreePath.content("find.log", in: scratch, limit: 64 << 20) ?? []
    let lines: [Substring] = String(decoding: said, as: UTF8.self).split(separator: "\n")
    // A link that leads in a circle has nothing that the archive would lack.
    let others: [Substring] = lines.filter {
      !$0.contains("File system loop detected") && !$0.hasSuffix("Too many levels of symbolic links")
    }
    if lines.isEmpty || process.status != 1 || !others.allSatisfy({ $0.hasSuffix(denied) }) { try outcome.get() }
    return Listing(
      file: file, stamp: try BackupManifest.File(measuring: "stamp", in: scratch).checksum,
      omissions: others.map { String($0.trimmingPrefix("find: ")).printable(limit: 200) })
  }

  func pack(_ listing: Listing, to path: String) throws(Fault) {
    let words = [
      "nice", "tar", "--create", "--use-compress-program=gzip -1", "--file=" + path, "--force-local", "--dereference",
      "--hard-dereference", "--no-recursion", "--null", "--files-from=" + listing.file,
    ]
    let process = try Tool.start(words, in: root, log: listing.file + ".log")
    do throws(Fault) {
      try process.finish(within: Tool.timeLimit)
    } catch {
      // Status 1 says that a file has grown or gone meanwhile, as logs do.
      guard process.status != 1 else { return }
      var fault: Fault = error
      fault.sentence = fault.sentence.replacing("nice", with: "tar", maxReplacements: 1)
      throw fault
    }
  }

  /// The files then belong to the current user.
  ///
  /// - Parameter selection: arguments of `tar` that choose files.
  package static func unpack(
    _ part: BackupPart, of backup: Backup, into folder: String, log: String, selection: [String] = []
  ) throws(Fault) {
    let input = try backup.open(part.rawValue)
    defer { close(input) }
    let words = ["tar", "--extract", "--gzip", "--file=-", "--no-same-owner", "--preserve-permissions"]
    try Tool.start(Tool.tether + words + selection, in: folder, input: input, log: log).finish(within: Tool.timeLimit)
  }
}
