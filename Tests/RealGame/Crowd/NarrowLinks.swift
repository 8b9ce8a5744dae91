import MeshLab

/// Limits what each host on the switch sends to the other hosts. Traffic to players stays free.
enum NarrowLinks {
  static func limit<Value>(_ mesh: Mesh, to megabits: Double, _ body: () throws -> Value) throws -> Value {
    func control(_ line: String) throws {
      for machine in mesh.hosts.map(\.machine) {
        try Command.demand(
          ["tc", "-n", machine.name] + line.split(separator: " ").map(String.init), folder: machine.folder)
      }
    }
    let bits = Int(megabits * 1e6)
    try control("qdisc add dev cable root handle 1: htb")
    let outcome = Result {
      try control("class add dev cable parent 1: classid 1:1 htb rate \(bits)bit quantum 1514")
      // A router's buffer of 100 ms.
      try control("qdisc add dev cable parent 1:1 tbf rate \(bits)bit burst 8k latency 100ms")
      for host in mesh.hosts {
        try control("filter add dev cable parent 1: protocol ip u32 match ip dst \(host.machine.address) flowid 1:1")
      }
      return try body()
    }
    try control("qdisc delete dev cable root")
    return try outcome.get()
  }
}
