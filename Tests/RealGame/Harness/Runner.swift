import Glibc
import MeshLab
import WorldData

/// Runs groups of suites side by side, each in a process with network, mount and process namespaces of its own.
struct Runner {
  private struct Job {
    let suite: String
    let process: LabProcess
    let folder: String
    /// Bytes of its output that are printed.
    var shown: Int = 0
    var hasReportedFailure: Bool = false
  }

  private let options: RunOptions
  private let jobLimit: Int
  private let logs: String
  private let cache: BuildCache

  init(_ options: RunOptions, jobs: Int, logs: String) throws {
    (self.options, jobLimit, self.logs) = (options, jobs, logs)
    try Files.makeFolder(logs)
    cache = try BuildCache(options)
  }

  /// Returns whether everything passed.
  func run() throws -> Bool {
    var waiting = SuiteGroup.selected(by: options).map(\.name)
    let coverage = CoverageReport(logs: logs, suites: waiting, tree: options.tree)
    let kind = try prepare()
    var jobs: [Job] = []
    var hasPassed = true
    var processor = ProcessorWatch()
    while !jobs.isEmpty || !waiting.isEmpty {
      if !waiting.isEmpty, jobs.isEmpty || jobs.count < jobLimit && processor.hasRoom() {
        jobs.append(try start(waiting.removeFirst(), on: kind))
        processor = ProcessorWatch()
      }
      LabClock.pause(0.5)
      for index in jobs.indices.reversed() {
        let hasEnded = !jobs[index].process.isRunning
        show(&jobs[index])
        if hasEnded, try !finish(jobs.remove(at: index)) { hasPassed = false }
      }
    }
    return try (options.only.isEmpty ? coverage.judge() : true) && hasPassed
  }

  /// Compiles the extension and measures the tree side by side. Each uses one core for most of its time.
  private func prepare() throws -> TreeKind {
    let start = LabClock.now
    cache.shareWithChildProcesses()
    let measuring = try LabJob(options.measureTree)
    let hasBuilt = try cache.build()
    let profile = try measuring.finish()
    let kind = try TreeKind(of: options.tree, isRenewal: profile.isRenewal, folder: logs)
    Report.write("tree: \(kind.rawValue)")
    if hasBuilt { Report.write("time: compiling \(Int(LabClock.now - start)) s") }
    return kind
  }

  private func start(_ suite: String, on kind: TreeKind) throws -> Job {
    let (folder, log) = (try Lab.scratchFolder(), "\(logs)/\(suite).log")
    unlink(log)
    // The shell is process 1 and collects the servers that have ended. Linux can share CPU time by session, and each
    // server has one. Without a session of their own, the clients of all suites together would get one server's share.
    let words =
      [
        "setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork",
        "--mount-proc", "--kill-child", "bash", "-c", #"mount -t tmpfs none /run && setsid "$@"; exit $?"#, "bash",
        CommandLine.arguments[0], "suite", suite, "--folder", folder, "--kind", kind.rawValue,
      ] + options.arguments
    Report.write("\(suite): starting in \(folder)")
    let process = try LabProcess(name: suite, executable: "/usr/bin/env", arguments: words, logPath: log)
    return Job(suite: suite, process: process, folder: folder)
  }

  /// Repeats the results. Notes stay in the suite's log.
  private func show(_ job: inout Job) {
    let bytes = Files.bytes(job.process.logPath, from: job.shown)
    guard let end = bytes.lastIndex(of: UInt8(ascii: "\n")) else { return }
    job.shown += end + 1
    for line in String(decoding: bytes[..<end], as: UTF8.self).split(separator: "\n")
    where ["passed: ", "failed: ", "skipped: ", "expected: ", "figure: ", "time: "].contains(where: line.hasPrefix) {
      if line.hasPrefix("failed: ") { job.hasReportedFailure = true }
      Report.write(String(line))
    }
  }

  private func finish(_ job: Job) throws -> Bool {
    let hasPassed = job.process.ending == .exited(0)
    if !hasPassed, !job.hasReportedFailure {
      Report.write("failed: \(job.suite): the suite has crashed; see \(job.process.logPath)")
    }
    try Files.replace(
      CoverageReport.file(of: job.suite, in: logs), with: Files.bytes(CoverageRecorder.file(in: job.folder)))
    if options.keep || !hasPassed {
      Report.write("\(job.suite): its machines are in \(job.folder)")
    } else {
      try Command.demand(["rm", "-rf", job.folder], folder: logs)
    }
    return hasPassed
  }
}
