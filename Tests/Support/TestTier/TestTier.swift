import Glibc

/// Chooses how many seeds or rounds a test runs. `bootstrap/test --full` sets `MESH_FULL=1`; both tiers share one build.
package func tier<Value>(quick: Value, full: Value) -> Value {
  getenv("MESH_FULL").map { String(cString: $0) } == "1" ? full : quick
}
