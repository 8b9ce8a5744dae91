/// Something that the previous release had, and that was removed on purpose.
struct Removal {
  /// Each line of `surface.txt` that is gone starts like one of these.
  let starts: [String]
  let reason: String

  static let all: [Removal] = [
    Removal(
      starts: [
        "json mesh.world/1 $.newest_format", "json mesh.world/1 $.reads_large_maps",
        "json mesh.home-survey/1 $.has_database_only_mode", "json mesh.certificates/1 $.allows_endless",
        "json mesh.deploy-cost/1 $.hosts_without_extension is always present",
      ], reason: "each has only one value among the releases that can run side by side"),
    Removal(
      starts: [
        "command mesh-standin install: flag --with-extension", "command mesh-standin map-server: flag --with-extension",
      ], reason: "the fake map-server always has the extension"),
  ]
}
