extension ServiceContract {
  /// Settings of the whole mesh.
  static let settings: ServiceContract = ServiceContract(requests: [SetSettingRequest.self], replies: [])
}

/// Changes a setting on all hosts. Answered by `ReloadReply`.
package struct SetSettingRequest: ServiceRequest {
  package static let verb: String = "config.set"
  package static let changesSomething: Bool = true

  package let name: String
  /// In the configuration's syntax. Nil: each host's own file counts again.
  package let value: String?

  package init(name: String, value: String?) { (self.name, self.value) = (name, value) }

  package var target: String? { name + (value.map { ": " + $0 } ?? "") }

  package func validate() throws(Fault) {
    try validate(name: name)
    guard let value, !(1...4_096).contains(value.utf8.count) || value.utf8.contains(where: { $0 < 0x20 }) else {
      return
    }
    throw Fault(.badRequest, ["reason": "`value` is not one line of at most 4,096 bytes"])
  }
}
