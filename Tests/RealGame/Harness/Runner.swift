import Glibc
import MeshLab

/// Runs suites side by side, each in a process with network, mount and process namespaces of its own.
struct Runner {
  private struct Job {
    let suite: String
    let process: LabProcess
    let folder: String
    let start: Double = LabClock.now
    /// Bytes of its output that are printed.
    var shown: Int = 0
    var hasReportedFailure: Bool = false
  }

  private let options: RunOptions
  private let jobLimit: Int
  private let logs: String
  private let cache: BuildCache
  /// The suites with the automatic layout.
  private let large: Set<String>

  init(_ options: RunOptions, jobs: Int, logs: String) throws {
    (self.options, jobLimit, self.logs) = (options, jobs, logs)
    try Files.makeFolder(logs)
    cache = try BuildCache(options)
    large = Set(Suite.all.filter { $0.plan(options).hasMesh && $0.plan(options).shards == nil }.map(\.name))
  }

  /// Returns whether everything passed.
  func run() throws -> Bool {
    var waiting = Suite.all.filter { $0.isSelected(by: options) }.map(\.name)
    let coverage = CoverageReport(logs: logs, suites: waiting, tree: options.tree)
    var jobs: [Job] = []
    var hasPassed = true
    // A whole run always lets `setup` build, because that is a part of the quickstart.
    if !cache.isReady || options.only.isEmpty {
      let first = waiting.firstIndex { name in Suite.all.contains { $0.name == name && $0.plan(options).hasMesh } }
      jobs = [try start(waiting.remove(at: first ?? 0), builds: true)]
    }
    while !jobs.isEmpty || !waiting.isEmpty {
      guard cache.isReady || !jobs.isEmpty else {
        Report.write("failed: \(waiting.joined(separator: ", ")): not run, because `setup` has not built the extension")
        return false
      }
      while cache.isReady, jobs.count < jobLimit, let next = choose(from: waiting, beside: jobs) {
        jobs.append(try start(waiting.remove(at: next), builds: false))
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

  /// A large suite loads many map-servers in its first minutes, and three such suites starve two cores.
  /// They take a third of the jobs while other suites wait, and two thirds at most.
  private func choose(from waiting: [String], beside jobs: [Job]) -> Int? {
    let running = jobs.count { large.contains($0.suite) }
    if running * 3 < jobLimit { return waiting.firstIndex(where: large.contains) ?? waiting.indices.first }
    return waiting.firstIndex { !large.contains($0) } ?? (running * 3 < jobLimit * 2 ? waiting.indices.first : nil)
  }

  private func start(_ suite: String, builds: Bool) throws -> Job {
    let (folder, log) = (try Lab.scratchFolder(), "\(logs)/\(suite).log")
    unlink(log)
    // The shell is process 1 and collects the servers that have ended. Linux can share CPU time by session, and each
    // server has one. Without a session of their own, the clients of all suites together would get one server's share.
    let words =
      [
        "XDG_CACHE_HOME=\(options.cache)", "setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork",
        "--mount-proc", "--kill-child", "bash", "-c", #"mount -t tmpfs none /run && setsid "$@"; exit $?"#, "bash",
        CommandLine.arguments[0], "suite", suite, "--folder", folder,
      ] + (builds ? ["--builds"] : []) + options.arguments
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
    where ["passed: ", "failed: ", "skipped: ", "expected: ", "figure: "].contains(where: line.hasPrefix) {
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
    let keeps = options.keep || !hasPassed
    if !keeps { Lab.removeScratch(job.folder) }
    Report.write(
      "\(job.suite): ended after \(Int(LabClock.now - job.start)) s"
        + (keeps ? "; its machines are in \(job.folder)" : ""))
    return hasPassed
  }
}
