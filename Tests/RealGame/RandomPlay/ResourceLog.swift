import Glibc
import MeshLab

/// Samples the memory, disk use and descriptors of nodes and map-servers, and finds those that keep growing.
struct ResourceLog {
  private enum Resource: String {
    case memory = "MB of memory"
    case disk = "MB of disk"
    case descriptors

    /// Growth that means nothing: caches, a log that is not rotated yet, and a connection that is just closing.
    var slack: Double { self == .descriptors ? 4 : 8 }
  }

  private struct Series: Hashable {
    let subject: String
    let resource: Resource
  }

  /// One for each third.
  static let leastSamples: Int = 3
  private static let tolerance: Double = 1.05
  /// Seconds for which the store keeps a log segment, and two minutes for the deletion.
  private static let segmentLifetime: Double = 3_600 + 120

  private let mesh: Mesh
  private let spared: (host: Host, shard: String)
  private var samples: [Series: [Double]] = [:]
  /// The first log segment that was seen closed, and a time at which it was.
  private var oldSegment: (path: String, closedBy: Double)?
  private(set) var count: Int = 0

  init(_ mesh: Mesh, spared: (host: Host, shard: String)) { (self.mesh, self.spared) = (mesh, spared) }

  /// Call it while the mesh is settled and has no players, so that samples are comparable.
  mutating func sample() throws {
    count += 1
    for host in mesh.hosts {
      guard let node = host.node else { throw LabError("\(host.name) has no node") }
      add(nodeSubject(host), [node])
      // `du` also fails for a file that is removed while it counts.
      let output = try Command.run(["du", "-sk", "--exclude=log-0*", host.nodeFolder], folder: host.machine.folder)
        .output
      guard let kilobytes = Double(output.prefix { $0.isNumber }) else { throw LabError("`du` says: \(output)") }
      samples[Series(subject: "the folder of \(host.name) without its log", resource: .disk), default: []]
        .append(kilobytes / 1_024)
      let store = host.nodeFolder + "/data/store"
      let segments = Files.names(in: store).filter { $0.hasPrefix("log-") }.sorted()
      // The last one may be reserved for later, and the one before it in use.
      if oldSegment == nil, segments.count > 2 { oldSegment = ("\(store)/\(segments[0])", LabClock.now) }
    }
    add("the largest map-server", mesh.hosts.flatMap { $0.machine.processes(named: "map-server") })
    add("the map-server of \(spared.shard) (never killed)", [try mesh.mapServer(of: spared.shard)])
  }

  private func nodeSubject(_ host: Host) -> String {
    "the node of \(host.name)" + (host === spared.host ? " (never restarted)" : "")
  }

  private mutating func add(_ subject: String, _ processes: [pid_t]) {
    let descriptors = processes.map { Files.names(in: "/proc/\($0)/fd").count }
    samples[Series(subject: subject, resource: .memory), default: []].append(
      processes.map(Machine.megabytes).max() ?? 0)
    samples[Series(subject: subject, resource: .descriptors), default: []].append(Double(descriptors.max() ?? 0))
  }

  /// The store keeps its log for an hour, so the log levels off only after that.
  var isSegmentDue: Bool { oldSegment.map { LabClock.now > $0.closedBy + ResourceLog.segmentLifetime } ?? false }

  /// The path of that segment, while the store has not deleted it.
  var keptSegment: String? { oldSegment.flatMap { Files.exists($0.path) ? $0.path : nil } }

  /// Prints the medians of the middle and the last third, and returns those that have not levelled off.
  func growth() -> [String] {
    samples.sorted { ($0.key.subject, $0.key.resource.rawValue) < ($1.key.subject, $1.key.resource.rawValue) }
      .compactMap {
        series, values in
        let (middle, last) = (median(of: series, third: 1), median(of: series, third: 2))
        let line =
          "\(series.subject): \(Int(middle)) \(series.resource.rawValue) in the middle third, \(Int(last)) in the last"
        Report.write("figure: " + line)
        Report.note("samples: \(values.map { Int($0) })")
        return last > level(of: series) * ResourceLog.tolerance + series.resource.slack ? line : nil
      }
  }

  /// A node's memory rises again after each power loss, so it may reach that of the node that was never restarted.
  private func level(of series: Series) -> Double {
    let own = median(of: series, third: 1)
    guard series.resource == .memory, mesh.hosts.map(nodeSubject).contains(series.subject) else { return own }
    return max(own, median(of: Series(subject: nodeSubject(spared.host), resource: .memory), third: 1))
  }

  private func median(of series: Series, third: Int) -> Double {
    let values = samples[series, default: []]
    let part = values[values.count * third / 3..<values.count * (third + 1) / 3].sorted()
    return part[part.count / 2]
  }
}
