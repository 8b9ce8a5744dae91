package import RathenaProtocol
package import WorldData

/// How this node reads rAthena's protocols, derived from the world's build profile.
package struct GameProtocols: Sendable {
  /// rAthena's default, for worlds without a build profile.
  private static let defaultClientDate: Int = 2021_11_03

  package let link: LinkDialect
  /// Nil when doors cannot split the client connection into packets. Players then have no failover.
  package let client: (received: FrameTable, sent: FrameTable)?
  /// The client's lengths come from the build profile, not from a shipped table.
  private(set) var isClientMeasured: Bool = false

  /// A `clientDate` other than the profile's replaces the measured packet lengths with the shipped ones of that date.
  package init(profile: BuildProfile?, clientDate: Int?) {
    link =
      profile.map {
        LinkDialect(toCharServer: $0.toCharServer, toMapServer: $0.toMapServer, layout: $0.layout)
      } ?? .stock
    let date = clientDate ?? profile?.clientDate ?? GameProtocols.defaultClientDate
    if profile?.isOpaque == true {
      client = nil
    } else if let profile, profile.clientDate == date, !profile.fromClient.isEmpty, !profile.toClient.isEmpty {
      client = (FrameTable(lengths: profile.fromClient), FrameTable(lengths: profile.toClient))
      isClientMeasured = true
    } else {
      client = FrameTable.client(date: date).map { ($0, $0) }
    }
  }
}
