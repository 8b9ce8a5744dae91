/// Something that the previous release had, and that was removed on purpose.
struct Removal {
  /// Each line of `surface.txt` that is gone starts like one of these.
  let starts: [String]
  let reason: String

  static let all: [Removal] = [
    Removal(
      starts: ["command mesh-ctl world build: option --world-format", "json mesh.world/1 $.outdated_hosts"],
      reason: "it served only nodes older than 0.4.0"),
    Removal(
      starts: ["command mesh-logs: flag --operators"],
      reason: "only a node passed it, for the `$` variables of map-servers without the extension"),
    Removal(
      starts: [
        "command mesh-ctl backup key-saved", "json mesh.backup-status/1 is printed by backup key-saved",
        "json mesh.backup-status/1 $.is_operator_key_saved",
      ], reason: "every class 0 host and every backup has the operator key"),
    Removal(starts: ["setting p2p_settings.bridge.player_groups"], reason: "the groups come from conf/groups.yml"),
    Removal(starts: ["command mesh-ctl world sign: option --days"], reason: "a world does not expire"),
    Removal(starts: ["command mesh-ctl dashboard: flag --token"], reason: "the token is always required"),
  ]
}
