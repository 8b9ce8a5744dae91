import Monitoring
import Testing

struct AccessPolicyTests {
  @Test func onlyTheTokenIsAccepted() {
    let policy = AccessPolicy(token: "abc")
    #expect(policy.allows(authorization: "bearer abc"))
    for header in [nil, "", "Bearer", "Bearer ab", "Bearer abcd", "Basic abc", "abc"] {
      #expect(!policy.allows(authorization: header))
    }
  }
}
