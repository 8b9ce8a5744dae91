import Configuration
import Control
import Testing
import Wire

/// `mesh-ctl config set` and `config unset`.
final class SettingCommands: Activity {
  private struct Subject {
    let setting: Setting
    let values: ClosedRange<Int>
    /// What the last command that has succeeded has set, and what later ones with an unknown result may have set.
    var allowed: Set<String?> = [nil]
  }

  private unowned let world: ServiceWorld
  private var subjects: [Subject]

  init(_ world: ServiceWorld) throws {
    self.world = world
    // For all hosts, for those with a door, and for class 0. The first two can clash.
    let ranges = [
      ("map_settings.min_replication", 2...5), ("map_settings.replication_factor", 2...5),
      ("clients.packet_rate", 100...999), ("firewall.hourly_zeny", 1...999),
    ]
    subjects = try ranges.map { Subject(setting: try #require(Schema.setting($0.0)), values: $0.1) }
  }

  func command() throws {
    guard world.time.chance.happens(0.25) else {
      let index = world.time.pick(Array(subjects.indices))
      let value = world.time.chance.happens(0.15) ? nil : "\(world.time.pick(Array(subjects[index].values)))"
      return try set(index, to: value, at: world.time.pick(world.operators))
    }
    // The last two fit by themselves, and clash after a cut that has hidden one from the other.
    let (one, other) = (world.time.pick(world.operators), world.time.pick(world.operators))
    for (step, (index, value)) in [(0, "2"), (1, "4"), (0, "4"), (1, "2")].enumerated() {
      if step == 2 { ServiceFaults(world).cut([other.index], from: Set(world.machines.indices)) }
      try set(index, to: value, at: step == 3 ? other : one)
      world.time.run(forSeconds: 1)
    }
  }

  func checkSettled() throws {
    let statuses = world.operators.map { $0.node?.warnings ?? [] }
    for subject in subjects {
      let path = subject.setting.path
      let value = world.nodes[0].settings.sharedValues[path]
      for node in world.nodes { try check(subject.setting, is: value, on: node, statuses) }
      guard subject.allowed.contains(value) else {
        throw Violation(.falseSetting, "\(path) is \(value ?? "unset"), and not one of \(subject.allowed)")
      }
    }
    if !world.nodes[0].settings.waiting.isEmpty { world.counts["clash", default: 0] += 1 }
  }

  private func set(_ index: Int, to value: String?, at machine: SimulatedMachine) throws {
    let path = subjects[index].setting.path
    world.time.note("config set \(path) \(value ?? "(unset)") at \(machine.name)")
    let result: Result<ReloadReply, Fault> = SimulatedClient.ask(
      SetSettingRequest(name: path, value: value), at: machine, in: world)
    switch result {
    case .success(let reply) where !reply.warnings.contains { $0.hasSuffix("may not have stored it yet") }:
      subjects[index].allowed = [value]
      world.counts["config set", default: 0] += 1
      for other in world.operators where world.links.connects(machine, other) {
        guard other.node?.settings.sharedValues[path] != value else { continue }
        throw Violation(.falseSetting, "\(other.name) lacks \(path) when the command ends")
      }
    case .failure(let fault) where fault.code == ErrorCode.configurationBroken.rawValue:
      world.time.note(fault.sentence)
    default:
      world.time.note("the result is unknown")
      subjects[index].allowed.insert(value)
    }
  }

  private func check(_ setting: Setting, is value: String?, on node: SimulatedNode, _ statuses: [[Warning]]) throws {
    let (machine, held) = (node.machine, node.settings.sharedValues[setting.path])
    guard machine.isOperators || setting.isMeshWide || machine.hasDoor && setting.concernsVolunteers else {
      if held != nil { throw Violation(.leak, "\(machine.name) has \(setting.path)") }
      return
    }
    guard held == value else { throw Violation(.differentSettings, "\(machine.name) has another \(setting.path)") }
    let isUsed = setting.text(in: node.settings) == value ?? setting.text(in: Settings())
    for (asked, status) in zip(world.operators, statuses) {
      let warnings = status.filter { $0.subject?.name == machine.name }
      guard isUsed == warnings.contains(where: { $0.sentence.contains("`\(setting.path)`") }) else { continue }
      throw Violation(.falseStatus, "\(asked.name) is wrong about \(setting.path) on \(machine.name)")
    }
  }
}
