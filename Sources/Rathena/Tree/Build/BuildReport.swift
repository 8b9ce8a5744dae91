import Control
import Glibc
import RathenaProtocol
package import WorldData

/// The profile of a build and its problems, from measurements, shipped tables and the operator's overrides.
package struct BuildReport: Sendable {
  /// `nil` for a tree without sources.
  package private(set) var profile: BuildProfile?
  /// The most severe first.
  package private(set) var problems: [BuildProblem] = []
  /// A source was changed after the map-server was linked.
  package private(set) var isMapServerStale: Bool = false
  /// MAX_MAP_SIZE, which is known even without a compiler. `nil` if it cannot be read.
  package let mapCellLimit: Int?
  /// The sockets of one map-server, if they are known.
  let connectionLimit: Int?

  private static let oldestClient: Int = 2018_06_20
  /// Shields hook into the socket layer or the packet parser; these are prefixes of their identifiers.
  private static let shields: [String] = ["gepard_", "harm_funcs", "hashield"]
  /// `@accinfo`, whose length changed upstream. The bridge forwards it unread.
  private static let accountInfo: UInt16 = 0x3007

  init(
    _ tree: SourceTree, _ command: CompileCommand, _ measurement: BuildProbe.Measurement, _ overrides: LengthOverrides
  ) throws(Fault) {
    mapCellLimit = MapServerLimits.mapCells(tree, command)
    connectionLimit = MapServerLimits.connections(tree, command)
    let measured = measurement.layout.map { BuildProfile(clientDate: $0.clientDate, isRenewal: $0.isRenewal) }
    guard var profile = measured ?? BuildReport.readConfiguration(tree, command) else {
      guard LengthOverrides.Direction.allCases.allSatisfy({ overrides[$0].isEmpty }) else {
        throw Fault(
          .worldInput, ["reason": "\(LengthOverrides.path) needs the tree's src folder, which defines PACKETVER"])
      }
      problems = [.noSources]
      return
    }
    guard BuildProfile.clientDates.contains(profile.clientDate) else {
      throw Fault(
        .worldInput, ["reason": "PACKETVER \(profile.clientDate) is not a date such as 20211103"],
        at: tree.root + "/src")
    }
    // Tables that were only copied from the shipped ones must not be compared with measured tables.
    let hasCopiedTables = measurement.client == nil && !(overrides[.toClient].isEmpty && overrides[.fromClient].isEmpty)
    profile.probeRevision = hasCopiedTables ? 0 : BuildProbe.revision
    if tree.bytes("src/common/mmo.hpp")?.contains(text: "s_point_str") == false { problems.append(.tooOld) }
    if let layout = measurement.layout {
      profile.layout = layout.values
      report(layout.deviations, as: BuildProblem.unknownLayout)
      report(layout.clanDeviations, as: BuildProblem.unknownClanLayout)
      report(layout.authorisationDeviations, as: BuildProblem.unknownGroupLayout)
    }
    addLink(measurement.link, overrides, to: &profile)
    if let fields = measurement.layout?.fields {
      let whole = profile.layout.merging(fields) { $1 }.merging(
        MapServerLimits.read(tree, command, isRenewal: profile.isRenewal)
      ) { $1 }
      if whole.count <= BuildProfile.layoutLimit {
        profile.layout = whole
      } else {
        problems.append(
          .unknownGroupLayout(["\(fields.count) members of structs differ from upstream's, too many for a profile"]))
      }
    }
    let obstacle = BuildReport.shield(in: tree) ?? BuildReport.oldClient(profile, measurement.client, tree)
    profile.isOpaque = obstacle != nil
    if let obstacle { problems.append(obstacle) }
    if let client = measurement.client {
      addClient(client, overrides, to: &profile)
    } else if let shipped = FrameTable.client(date: profile.clientDate)?.lengths {
      if hasCopiedTables {
        profile.fromClient = shipped.merging(overrides[.fromClient]) { $1 }
        profile.toClient = shipped.merging(overrides[.toClient]) { $1 }
      }
    } else if !profile.isOpaque {
      problems.append(.noTable(known: FrameTable.clientDates))
    }
    try checkSources(tree, command, measurement)
    guard profile.isValid else {
      throw Fault(
        .worldInput,
        ["reason": "the build has more than \(BuildProfile.tableLimit) ids in one direction, or a struct above 1 GiB"])
    }
    problems.sort { $0.severity > $1.severity }
    self.profile = profile
  }

  /// Takes the measured profile of the same map-server program if the compiler has failed here, as on a new home.
  package func completed(by known: BuildProfile?) -> BuildReport {
    guard let known, let profile, BuildReport.isMeasured(known), !BuildReport.isMeasured(profile),
      known.clientDate == profile.clientDate, known.isRenewal == profile.isRenewal
    else { return self }
    var completed: BuildReport = self
    completed.profile = known
    completed.problems = [.measuredEarlier]
    return completed
  }

  /// With the profile of a program that was built from other sources than the tree has now.
  package func describing(_ program: BuildProfile) -> BuildReport {
    guard let profile, !BuildChange(from: program, to: profile).isEmpty else { return self }
    var report: BuildReport = self
    (report.profile, report.problems) = (program, [.otherSources])
    return report
  }

  private static func isMeasured(_ profile: BuildProfile) -> Bool {
    profile.hasLinkLengths && !profile.toClient.isEmpty && profile.probeRevision != 0
  }

  private mutating func report(_ details: [String], as problem: ([String]) -> BuildProblem) {
    if !details.isEmpty { problems.append(problem(details)) }
  }

  private mutating func checkSources(
    _ tree: SourceTree, _ command: CompileCommand, _ measurement: BuildProbe.Measurement
  ) throws(Fault) {
    let hasAllSources = tree.has(ClientProbe.mainUnit)
    if measurement.client == nil || measurement.link == nil {
      problems.append(.notMeasured(measurement.failures, hasAllSources: hasAllSources))
    }
    // The programs of a partial tree were built elsewhere, so file times say nothing.
    guard hasAllSources else { return }
    if command.origin == nil { problems.append(.unconfigured) }
    for program in ["map", "char"] {
      guard let source = try tree.source(newerThan: program) else { continue }
      problems.append(.stale(source, program: "\(program)-server"))
      isMapServerStale = program == "map"
      return
    }
  }

  private mutating func addLink(_ link: LinkProbe?, _ overrides: LengthOverrides, to profile: inout BuildProfile) {
    var (gaps, changed): ([String], [String]) = ([], [])
    let directions: [(LengthOverrides.Direction, BuildProfile.Lengths?, FrameTable)] = [
      (.toChar, link?.toCharServer, .toCharServer), (.toMap, link?.toMapServer, .toMapServer),
    ]
    let shapes = link?.shapes ?? FrameShapes()
    for (direction, measured, builtIn) in directions {
      let stock = builtIn.lengths
      for (id, length) in (measured ?? [:]).merging(overrides[direction], uniquingKeysWith: { $1 })
      where length != stock[id] {
        let name = "\(direction.rawValue) \(BuildProfile.shown(id: id))"
        guard length != 0 else {
          gaps.append(name)
          continue
        }
        profile[keyPath: direction.table][id] = length
        let hasDevice = id == Command.backToCharSelect || id == Command.changeServer
        if let expected = stock[id], id != BuildReport.accountInfo,
          !hasDevice || Int(length - expected) != shapes.deviceSize
        {
          changed.append("\(name) has length \(length), expected \(expected)")
        }
      }
    }
    profile.hasLinkLengths = link != nil
    profile.layout.merge(shapes.layout) { $1 }
    changed += shapes.deviations(storageSize: profile.layout["s_storage"])
    report(gaps.sorted(), as: BuildProblem.linkGaps)
    report(changed.sorted(), as: BuildProblem.unknownLayout)
    report(link?.unresolved.map { "char-link frame \($0)" } ?? [], as: BuildProblem.unresolvedIDs)
  }

  private mutating func addClient(_ client: ClientProbe, _ overrides: LengthOverrides, to profile: inout BuildProfile) {
    let nearest = FrameTable.clientDates.last { $0 <= profile.clientDate } ?? BuildReport.oldestClient
    let shipped = FrameTable.client(date: nearest)?.lengths ?? [:]
    // The registered lengths of stock packets to the client are often outdated.
    var sent = client.registered.merging(shipped) { $1 }
    for (id, lengths) in client.sent {
      if lengths.count <= 1 {
        sent[id] = lengths.first ?? client.registered[id] ?? shipped[id]
      } else if lengths.contains(-1) || sent[id] == -1 {
        sent[id] = -1
      } else {
        sent[id] = nil
      }
    }
    profile.toClient = sent.merging(overrides[.toClient]) { $1 }
    profile.fromClient = client.registered.merging(overrides[.fromClient]) { $1 }
    if !DoorPackets.identifiesPlayers(client, isOpaque: profile.isOpaque) { problems.append(.unknownFirstPacket) }
    guard !profile.isOpaque else { return }
    let deviations = DoorPackets.deviations(client, profile)
    profile.isOpaque = !deviations.isEmpty
    report(deviations, as: BuildProblem.unknownClientLayout)
    let gaps = client.sent.keys.filter { profile.toClient[$0] == nil }.sorted()
    report(gaps.map { "to-client \(BuildProfile.shown(id: $0))" }, as: BuildProblem.clientGaps)
    report(client.unresolvedSenders.sorted().map { "a packet sent by \($0)" }, as: BuildProblem.unresolvedIDs)
  }

  private static func oldClient(_ profile: BuildProfile, _ client: ClientProbe?, _ tree: SourceTree) -> BuildProblem? {
    let isObfuscated = client.map { $0.isObfuscated || $0.takesConfiguredKeys && hasConfiguredKeys(tree) } ?? false
    return isObfuscated || profile.clientDate < oldestClient ? .oldClient(isObfuscated: isObfuscated) : nil
  }

  private static func hasConfiguredKeys(_ tree: SourceTree) -> Bool {
    let line = (try? ServerConfiguration("conf/map_athena.conf", of: tree.root))?["packet_keys"]
    return line?.value.split(separator: ",").count { strtol(String($0), nil, 0) != 0 } == 3
  }

  private static func shield(in tree: SourceTree) -> BuildProblem? {
    for file in ["src/common/socket.hpp", "src/common/socket.cpp", ClientProbe.mainUnit] {
      guard let bytes = tree.bytes(file) else { continue }
      for name in shields where bytes.contains(text: name) && MacroReader.withoutComments(bytes).contains(text: name) {
        return .shield(String(name.prefix { $0 != "_" }), file: file)
      }
    }
    return nil
  }

  /// Client date and mode without a compiler, from the headers in the order in which rAthena includes them.
  private static func readConfiguration(_ tree: SourceTree, _ command: CompileCommand) -> BuildProfile? {
    var macros = MacroReader(options: command.options)
    for file in ["custom/defines_pre.hpp", "config/packets.hpp", "config/renewal.hpp", "custom/defines_post.hpp"] {
      macros.read(tree.bytes("src/" + file) ?? []) { name in
        tree.bytes("src/\(file.prefix { $0 != "/" })/\(name)") ?? tree.bytes("src/" + name)
      }
    }
    let isRenewal = tree.has("src/config/renewal.hpp") ? macros.isDefined("RENEWAL") : !macros.isDefined("PRERE")
    return macros.number("PACKETVER").map { BuildProfile(clientDate: $0, isRenewal: isRenewal) }
  }
}
