import Glibc
import MeshLab

/// Runs groups of suites side by side, each in a process with network, mount and process namespaces of its own.
struct Runner {
  private struct Job {
    let group: SuiteGroup
    let start: Double = LabClock.now
    let process: LabProcess
    let folder: String
    var log: SuiteLog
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
    var waiting = SuiteGroup.selected(by: options)
    let suites = waiting.map(\.name)
    let coverage = CoverageReport(logs: logs, suites: suites, tree: options.tree)
    let kind = try cache.prepare()
    Report.write("tree: \(kind.rawValue)")
    var jobs: [Job] = []
    var processor = ProcessorWatch()
    while !jobs.isEmpty || !waiting.isEmpty {
      if !waiting.isEmpty, jobs.isEmpty || jobs.count < jobLimit && processor.hasRoom() {
        jobs.append(try start(waiting.removeFirst(), on: kind))
        processor = ProcessorWatch()
      }
      LabClock.pause(0.5)
      for index in jobs.indices.reversed() {
        if jobs[index].process.isRunning {
          jobs[index].log.showNewResults()
        } else {
          try finish(jobs.remove(at: index))
        }
      }
    }
    let hasPassed = suites.allSatisfy { SuiteLog(of: $0, in: logs).hasPassed == true }
    return try (options.only.isEmpty ? coverage.judge() : true) && hasPassed
  }

  private func start(_ group: SuiteGroup, on kind: TreeKind) throws -> Job {
    let suite = group.name
    let (folder, log) = (try Lab.scratchFolder(), SuiteLog(of: suite, in: logs))
    unlink(log.path)
    // The shell is process 1 and collects the servers that have ended. Linux can share CPU time by session, and each
    // server has one. Without a session of their own, the clients of all suites together would get one server's share.
    let words =
      [
        "setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork",
        "--mount-proc", "--kill-child", "bash", "-c", #"mount -t tmpfs none /run && setsid "$@"; exit $?"#, "bash",
        CommandLine.arguments[0], "suite", suite, "--folder", folder, "--kind", kind.rawValue,
      ] + options.arguments
    Report.write("\(suite): starting in \(folder)")
    let process = try LabProcess(name: suite, executable: "/usr/bin/env", arguments: words, logPath: log.path)
    return Job(group: group, process: process, folder: folder, log: log)
  }

  private func finish(_ job: Job) throws {
    try Files.replace(
      CoverageReport.file(of: job.group.name, in: logs), with: Files.bytes(CoverageRecorder.file(in: job.folder)))
    var log = job.log
    try log.close(ending: job.process.ending)
    log.showNewResults()
    // After a crash, the suite that was playing could not report its end.
    if !log.isComplete, let suite = job.group.suites.first(where: { !log.hasEnded($0) }) {
      suite.reportEnd(hasFailed: true, seconds: Int(LabClock.now - job.start), options: options)
    }
    if options.keep || log.hasPassed != true {
      Report.write("\(job.group.name): its machines are in \(job.folder)")
    } else {
      try Command.demand(["rm", "-rf", job.folder], folder: logs)
    }
  }
}
