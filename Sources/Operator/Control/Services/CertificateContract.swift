import Wire

extension ServiceContract {
  /// The certificates of hosts.
  static let certificates: ServiceContract = ServiceContract(
    requests: [
      CertificatesRequest.self, RenewRequest.self, RevokeRequest.self,
    ])
}

/// Answered by `CertificatesReply`.
package struct CertificatesRequest: ServiceRequest {
  package static let verb: String = "certificates"

  /// Ids or names. Empty for all.
  @RequestField<ListRule> package var hosts: [String]

  package init(hosts: [String]) { self.hosts = hosts }
}

/// Brings each renewed certificate to its host. Answered by `RenewReply`.
package struct RenewRequest: ServiceRequest {
  package static let verb: String = "renew"
  package static let changesSomething: Bool = true

  @RequestField<CertificatesRule> package var certificates: [[UInt8]]

  package init(certificates: [[UInt8]]) { self.certificates = certificates }
}

/// Adopts and gossips the operator's signed revocation. Answered by `RevokeReply`.
package struct RevokeRequest: ServiceRequest {
  package static let verb: String = "revoke"
  package static let changesSomething: Bool = true

  @RequestField<Base64Rule> package var revocation: [UInt8]
  @RequestField<ReasonRule> package var reason: String

  package init(revocation: [UInt8], reason: String) {
    self.revocation = revocation
    self.reason = reason
  }

  package var auditReason: String? { reason.isEmpty ? nil : reason }
}

/// At least one certificate, each in base64url.
package enum CertificatesRule: FieldRule {
  package static func value(of json: [String]?, named name: String) throws(Fault) -> [[UInt8]] {
    var certificates: [[UInt8]] = []
    for text in try ListRule.value(of: json, named: name) {
      guard let bytes = Base64URL.bytes(of: text.utf8) else {
        throw Fault(.badRequest, ["reason": "a certificate is not base64url"])
      }
      certificates.append(bytes)
    }
    guard !certificates.isEmpty else { throw Fault(field: name, "is empty") }
    return certificates
  }

  package static func json(of value: [[UInt8]]) -> [String]? { value.map(Base64URL.text(of:)) }
}
