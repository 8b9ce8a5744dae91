import ArgumentParser
import Control
import Enrolment
import SecureChannel
import Wire

/// What `admit` and `invite` put into a host's certificate and welcome.
struct AdmissionOptions: ParsableArguments {
  /// For volunteers without an account. rAthena's account ids end at 100,000,000, and its scripts count to 2^31.
  private static let unnamedContributors: Range<UInt32> = 1_000_000_000..<2_000_000_000

  @Option(
    name: .customLong("class"),
    help: ArgumentHelp(
      "0: your machine. 1: a volunteer whom you know. 2: any volunteer; owns no shards by default.", valueName: "0-2"))
  var trustClass: UInt8 = 1

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Roles: host, bridge, observer, home, door. (default: host,door in class 0, otherwise host)", valueName: "list"))
  var roles: RoleList?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Account id of the machine's owner; 0 is the operator. Replicas are spread across contributors. "
        + "(default: 0 in class 0, otherwise a new number that is no account)",
      valueName: "account"))
  var contributor: UInt32?

  @Option(name: .long, help: ArgumentHelp("Maximum placement weight, 1 to 64; 0 means no cap.", valueName: "0-64"))
  var weightCap: UInt16 = 0

  @OptionGroup var lifetime: LifetimeOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Address at which new hosts reach this host, overriding the node's own.", valueName: "address:port"))
  var peer: EndpointArgument?

  func validate() throws {
    guard trustClass <= Certificate.trustClassLimit else { throw ValidationError("--class is 0, 1 or 2.") }
    guard weightCap <= Certificate.capacityLimit else { throw ValidationError("--weight-cap is 0 to 64.") }
  }

  /// - Parameter hosts: those to be admitted, if they are known.
  func terms(for hosts: [HostID] = [], _ console: Console) throws(Fault) -> Invitation.Terms {
    try refuseSecondBridge(among: hosts, console)
    // A door can read and act for its players, so only the operator's machines get that role unasked.
    return Invitation.Terms(
      roles: roles?.roles ?? (trustClass == 0 ? [.host, .door] : .host), trustClass: trustClass,
      contributor: contributor(of: nil), capacity: weightCap,
      lifetime: try console.certificateLifetime(lifetime.days),
      isLimited: lifetime.days != nil)
  }

  /// A volunteer is never the operator unasked. The hosts of one invitation count as one person's.
  ///
  /// - Parameter host: if it is known, it keeps its number and its hours when it is admitted again.
  func contributor(of host: HostID?) -> UInt32 {
    let unnamed: Range<UInt32> = AdmissionOptions.unnamedContributors
    let offset = UInt32((host?.rawValue ?? .random(in: 0 ... .max)) % UInt64(unnamed.count))
    return contributor ?? (trustClass == 0 ? 0 : unnamed.lowerBound + offset)
  }

  /// The first hosts are admitted before a node runs. `status` checks those.
  private func refuseSecondBridge(among hosts: [HostID], _ console: Console) throws(Fault) {
    guard let roles = roles?.roles, roles.contains(.bridge), !roles.contains(.home), let client = try? console.connect()
    else { return }
    let reply: MembersReply = try client.ask(MembersRequest())
    let ids: [String] = hosts.map(\.description)
    guard
      let bridge = reply.members.first(where: {
        $0.state == .alive && $0.roles.contains("bridge") && !ids.contains($0.id)
      })
    else { return }
    throw Fault(.secondBridge, ["host": "a new host", "other": bridge.name ?? bridge.id])
  }
}
