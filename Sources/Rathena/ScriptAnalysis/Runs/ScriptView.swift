/// What one analysis sees of the scripts. `RunGraph` follows it through labels and functions.
protocol ScriptView {
  /// Tells apart the ways in which a body can run.
  associatedtype Mode: Hashable
  associatedtype Command: Hashable
  /// A command with evaluated operands.
  associatedtype Act

  /// Ascending by position.
  func statements(of body: Int, _ mode: Mode) -> [Statement<Command, Mode>]
  /// The positions that run from a label, apart from jumps. The start is "".
  func spans(from label: String, in body: Int, _ mode: Mode) -> [Range<Int>]
  /// The bodies of the functions that a `NamePattern` can mean.
  func functions(named name: String, _ mode: Mode) -> [Int]
  /// Has neither an NPC nor arguments.
  func evaluator(of body: Int) -> Evaluator
  /// May depend on the NPC and the arguments only through the evaluator.
  func acts(of command: Command, in body: Int, _ evaluator: inout Evaluator) -> [Act]
}

struct Statement<Command: Hashable, Mode: Hashable> {
  enum Form: Hashable {
    case command(Command)
    case jump(String)
    case call(Expression, [Expression], Mode)
  }

  let form: Form
  var position: Int = 0
  var line: Int = 0
}
