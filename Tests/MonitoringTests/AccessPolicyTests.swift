import Monitoring
import Testing

struct AccessPolicyTests {
  @Test func loopbackAcceptsOnlyItsOwnNames() {
    for host in ["localhost", "LocalHost:9000", "127.0.0.1:8700", "127.3.2.1", "[::1]", "[::1]:8700"] {
      #expect(AccessPolicy.loopback.allows(host: host, authorization: nil), "\(host)")
    }
    for host in [
      nil, "", "a.example", "localhost.a.example", "127.0.0.1.a.example:8700", "0.0.0.0:8700", "localhost:1:2",
    ] {
      #expect(!AccessPolicy.loopback.allows(host: host, authorization: nil), "\(host ?? "none")")
    }
  }

  @Test func aTokenIsNeededWhateverTheHost() {
    let policy = AccessPolicy.token("abc")
    #expect(policy.allows(host: "a.example", authorization: "bearer abc"))
    for header in [nil, "", "Bearer", "Bearer ab", "Bearer abcd", "Basic abc", "abc"] {
      #expect(!policy.allows(host: "localhost", authorization: header))
    }
  }
}
