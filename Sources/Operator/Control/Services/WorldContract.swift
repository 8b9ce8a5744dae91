extension ServiceContract {
  /// The worlds that a node has.
  static let worlds: ServiceContract = ServiceContract(
    requests: [
      WorldRequest.self, WorldDocumentRequest.self, WorldPublishRequest.self, WorldActivateRequest.self,
    ])
}

/// Answered by `WorldReply`.
package struct WorldRequest: ServiceRequest {
  package static let verb: String = "world"

  package init() {}
}

/// Answered by `WorldDocumentReply`.
package struct WorldDocumentRequest: ServiceRequest {
  package static let verb: String = "world-document"

  @RequestField<RequiredRule<UInt64>> package var version: UInt64

  package init(version: UInt64) { self.version = version }
}

/// The node verifies a world file, keeps it and tells its peers. Answered by `WorldChangeReply`.
package struct WorldPublishRequest: ServiceRequest {
  package static let verb: String = "world-publish"
  package static let changesSomething: Bool = true
  private static let pathLimit: Int = 4_096

  /// The absolute path of a regular file that the user who asks may read.
  @RequestField<RequiredRule<String>> package var file: String

  package init(file: String) { self.file = file }

  package func validate() throws(Fault) {
    guard file.hasPrefix("/"), file.utf8.count <= Self.pathLimit, !file.utf8.contains(0) else {
      throw Fault(field: "file", "is not an absolute path")
    }
  }
}

/// Activates a version that is complete on this host. Answered by `WorldChangeReply`.
package struct WorldActivateRequest: ServiceRequest {
  package static let verb: String = "world-activate"
  package static let changesSomething: Bool = true

  @RequestField<RequiredRule<UInt64>> package var version: UInt64

  package init(version: UInt64) { self.version = version }
}
