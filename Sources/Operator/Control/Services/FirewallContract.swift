extension ServiceContract {
  /// The anti-cheat firewall, and the history of characters.
  static let firewall: ServiceContract = ServiceContract(
    requests: [
      FirewallStatusRequest.self, IncidentsRequest.self, IncidentRequest.self, FirewallReleaseRequest.self,
      FirewallDropRequest.self, CharacterHistoryRequest.self, CharacterDiffRequest.self, TouchedRequest.self,
      CharacterRestoreRequest.self,
    ],
    replies: [
      ReplySchema(FirewallReply.self, "firewall status"),
      ReplySchema(IncidentsReply.self, "firewall list", "firewall show"),
      ReplySchema(FirewallChangeReply.self, "firewall release", "firewall drop", "char restore"),
      ReplySchema(CharacterHistoryReply.self, "char history"), ReplySchema(CharacterDiffReply.self, "char diff"),
      ReplySchema(TouchedReply.self, "char touched"),
    ],
    errors: [
      .hostQuarantined, .savesHeld, .firewallAlert, .firewallBlind, .firewallRefused, .characterOnline,
      .characterUnknown, .incidentUnknown,
    ])
}

extension ErrorCode {
  package static let hostQuarantined: ErrorCode = ErrorCode(
    "M170", "host quarantined", "{host} is quarantined and owns {shards}", help: "mesh-ctl firewall list",
    """
    The host exceeded a limit of the firewall. Its shards move to other hosts, and the gains in its saves are held. \
    If it keeps a shard, no other host can take it or the host ignores the move; add a host or revoke this one. \
    `mesh-ctl firewall release --host NAME` ends the quarantine.
    """)

  package static let savesHeld: ErrorCode = ErrorCode(
    "M171", "saves held", "the firewall holds {saves}", help: "mesh-ctl firewall list",
    """
    The characters play on without what they gained in these saves. `mesh-ctl firewall show ID` lists the gains, \
    `mesh-ctl firewall release ID` delivers them, and `mesh-ctl firewall drop ID` discards them.
    """)

  package static let firewallAlert: ErrorCode = ErrorCode(
    "M172", "firewall alert", "{host}: {finding}", help: "mesh-ctl firewall list", severity: .notice,
    """
    A host failed a check whose response is `alert`, so nothing was stopped. If your players really earn this much, \
    raise the limit in the `firewall` section. The warning lasts an hour.
    """)

  package static let firewallBlind: ErrorCode = ErrorCode(
    "M173", "saves not checked", "the firewall could not read {saves}: the struct layout is unknown",
    help: "mesh-ctl deploy  # at home, with a compiler installed",
    """
    This rAthena's characters or items differ from upstream's, and the world's build profile lacks their offsets. \
    Such saves pass unchecked. `mesh-ctl deploy` measures the offsets if home has the compiler that built rAthena.
    """)

  package static let firewallRefused: ErrorCode = ErrorCode(
    "M174", "firewall request failed", "{reason}", help: "mesh-ctl bridge status",
    """
    Each bridge keeps its own held saves and history. Only the active bridge can write a character, one at a time, and \
    only while it has a link to the char-server.
    """)

  package static let characterOnline: ErrorCode = ErrorCode(
    "M175", "character online", "the account of {character} is in the game, so nothing was written",
    help: "mesh-ctl players",
    """
    A map-server would overwrite the change with its next save. Wait until the player logs out, or add `--disconnect`. \
    If a host does not let the player go, revoke the host.
    """)

  package static let characterUnknown: ErrorCode = ErrorCode(
    "M176", "no history", "this bridge has no {what}", help: "mesh-ctl char history --help", exit: .badInput,
    """
    Give a character's exact name or its id, and a version from `mesh-ctl char history`. A bridge keeps only the saves \
    that passed through it, up to `firewall.history_gb`.
    """)

  package static let incidentUnknown: ErrorCode = ErrorCode(
    "M177", "no such incident", "incident {id} {problem}", help: "mesh-ctl firewall list", exit: .badInput,
    """
    Only incidents in state `held` can be released or dropped. A bridge remembers the latest 1,000 others; older ones \
    are in `firewall/incidents.log` in its data folder.
    """)
}
