import Control

/// Steps that are worked out without changing anything, shown, and then carried out.
protocol SetupPlan {
  var steps: [String] { get }
  var needsConfirmation: Bool { get }
  func apply() throws(Fault) -> (result: String, notes: [String])
}

extension SetupPlan {
  var needsConfirmation: Bool { !steps.isEmpty }

  func run(_ order: OrderOptions, command: String, _ console: Console) throws(Fault) -> ExitCode {
    var order = order
    order.yes = order.yes || !needsConfirmation
    let lines = steps.enumerated().map { "  \($0 + 1). \($1.printable())" }
    var reply = SetupReply(applied: false, plan: steps, result: "nothing was changed")
    if !steps.isEmpty, try order.confirm((["Plan:"] + lines).joined(separator: "\n"), command: command, console) {
      console.showIfSlow("carrying out the plan")
      (reply.result, reply.notes) = try apply()
      reply.applied = true
    }
    console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
    return .ok
  }
}
