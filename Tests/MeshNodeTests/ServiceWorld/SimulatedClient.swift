import Control
import NodeRuntime

/// What `mesh-ctl` does with one request.
final class SimulatedClient: ControlRequester {
  let user: UInt32 = 0
  private(set) var isOpen = true
  private var line: [UInt8]?
  private let answered: () -> Void

  init(answered: @escaping () -> Void = {}) { self.answered = answered }

  func send(_ line: [UInt8], isLast: Bool) {
    self.line = line
    answered()
  }

  func finish(_ line: [UInt8]) { send(line) }

  /// Lets time pass until the answer comes. A request for the bridge goes there if the host reaches it.
  static func ask<Answer: Reply>(_ request: some ServiceRequest, at machine: SimulatedMachine, in world: ServiceWorld)
    -> Result<Answer, Fault>
  {
    guard let local = machine.node else { return .failure(Fault(.noNode, ["socket": machine.name])) }
    let bridge = type(of: request).isForBridge ? local.namedBridge : nil
    let node = bridge.flatMap { world.links.connects(machine, $0) ? $0.node : nil } ?? local
    let client = SimulatedClient()
    defer { client.isOpen = false }
    node.answer(request, for: client)
    world.time.run(forSeconds: 15) { client.line != nil || !node.isRunning }
    guard let line = client.line, local.isRunning, world.links.connects(machine, node.machine) else {
      return .failure(Fault(.noAnswer, ["socket": machine.name, "time": "15 s"]))
    }
    if let fault = JSONLine.decode(Fault.self, from: line), fault.schema == Fault.schemaName { return .failure(fault) }
    guard let answer = JSONLine.decode(Answer.self, from: line) else {
      preconditionFailure("no \(Answer.schemaName): \(String(decoding: line, as: UTF8.self))")
    }
    return .success(answer)
  }
}
