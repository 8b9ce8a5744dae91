package import Testing

/// `bootstrap/test` builds with `MESH_PLANTED_BUGS=1`. Plain `swift test` does not, and it runs everything unoptimised
/// and at once.
private var isBuiltByScript: Bool {
  #if MESH_PLANTED_BUGS
    true
  #else
    false
  #endif
}

/// Conditions for the tests that plain `swift test` leaves out.
extension Trait where Self == ConditionTrait {
  package static var soak: Self {
    .enabled(if: isBuiltByScript, "takes minutes without optimisation; bootstrap/test runs it")
  }

  package static var hasDeadlines: Self {
    .enabled(if: isBuiltByScript, "has deadlines that it may miss beside all other tests; bootstrap/test runs it")
  }

  package static var plantsBugs: Self {
    .enabled(if: isBuiltByScript, "needs the planted bugs, which bootstrap/test compiles in")
  }
}
