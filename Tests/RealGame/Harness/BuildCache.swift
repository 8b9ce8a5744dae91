import Glibc
import MeshLab
import RathenaTree
import WorldData

/// The given tree's sources and map-server with the extension. All suites share them.
struct BuildCache {
  /// What a build changes or needs.
  static let sources: [String] = ["src", "3rdparty"]
  static let checkout: String = String(#filePath.dropLast("/Tests/RealGame/Harness/BuildCache.swift".count))

  let folder: String
  private let options: RunOptions

  init(_ options: RunOptions) throws {
    self.options = options
    try Files.makeFolder(options.cache)
    func checksum(_ script: String) throws -> Substring {
      try Command.demand(
        ["sh", "-c", "{ \(script); } | sha256sum", "sh", options.tree, options.release], folder: options.cache
      )
      .prefix(12)
    }
    let tree = try checksum(#"echo "$1""#)
    let build = try checksum(#"cat "$1/map-server"; cd "$2" && find extension -type f | sort | xargs sha256sum"#)
    folder = "\(options.cache)/tree-\(tree)/\(build)"
  }

  /// With the extension of the previous release, as its own `mesh-ctl` installs it.
  static func ofPreviousRelease(_ options: RunOptions) throws -> BuildCache {
    try withOwnCache(named: PreviousRelease.commit, options) { options in
      options.release = try options.previousRelease()
      let cache = try BuildCache(options)
      _ = try cache.build(installing: cache.installExtension)
      return cache
    }
  }

  static func with(_ mod: SourceMod, _ options: RunOptions) throws -> BuildCache {
    try withOwnCache(named: mod.name, options) { options in
      let cache = try BuildCache(options)
      _ = try cache.build { root in
        try mod.apply(to: root)
        try cache.installExtension(in: root)
      }
      return cache
    }
  }

  /// With the extension of a commit at which it had only headers and hooks. It needs none of that commit's programs.
  static func ofExtension(at commit: String, _ options: RunOptions) throws -> BuildCache {
    try withOwnCache(named: commit, options) { options in
      options.release = options.cache + "/sources"
      try Files.makeFolder(options.release)
      let extraction = #"set -o pipefail; git -C "$1" archive "$2" extension/hooks extension/mesh | tar -x -C "$3""#
      try Command.demand(["bash", "-c", extraction, "bash", checkout, commit, options.release], folder: options.cache)
      // Newer headers would make the build recompile every object.
      let installation = #"""
        cd "$2/src/custom"
        cp -r "$1/extension/mesh" .
        find mesh -exec touch -d 2000-01-01 {} +
        for hook in "$1"/extension/hooks/*; do cat "$hook" "${hook##*/}" >hooked; mv hooked "${hook##*/}"; done
        """#
      let cache = try BuildCache(options)
      _ = try cache.build { root in
        try Command.demand(["sh", "-ec", installation, "sh", cache.options.release, root], folder: cache.options.cache)
      }
      return cache
    }
  }

  /// A build removes old builds from its cache, and suites run side by side.
  private static func withOwnCache(
    named name: String, _ options: RunOptions, _ build: (inout RunOptions) throws -> BuildCache
  ) throws -> BuildCache {
    var options: RunOptions = options
    options.cache += "/" + name
    try Files.makeFolder(options.cache)
    let lock: Int32 = open(options.cache, O_RDONLY | O_CLOEXEC)
    defer { close(lock) }
    guard flock(lock, LOCK_EX) == 0 else { throw LabError("\(options.cache) cannot be locked") }
    return try build(&options)
  }

  /// With this, `setup` in the quickstart finds the compiler's results from `build`, and measurements of the
  /// tree are made only once.
  func shareWithChildProcesses() {
    let path = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"
    setenv("PATH", "/usr/lib/ccache:" + path, 1)
    setenv("XDG_CACHE_HOME", options.cache, 1)
    // `setup` dates the hook files in the present.
    setenv("CCACHE_SLOPPINESS", "include_file_ctime,include_file_mtime", 1)
    setenv("CCACHE_MAXSIZE", "500M", 1)
  }

  /// Compiles the extension and measures the tree side by side. Each uses one core for most of its time.
  func prepare() throws -> TreeKind {
    let start = LabClock.now
    shareWithChildProcesses()
    let measuring = try LabJob(options.measureTree)
    let hasBuilt = try build(installing: installExtension)
    let kind = try TreeKind(of: options.tree, isRenewal: measuring.finish().isRenewal, folder: options.cache)
    if hasBuilt { Report.write("time: compiling \(Int(LabClock.now - start)) s") }
    return kind
  }

  private func installExtension(in root: String) throws {
    try Command.demand(
      [options.release + "/bin/mesh-ctl", "rathena", "write", root, "--extension", "--yes", "--no-compile-check"],
      folder: options.cache)
  }

  /// Returns false if the build was there. Also removes builds of the same tree that are older than a day.
  private func build(installing install: (_ root: String) throws -> Void) throws -> Bool {
    guard !Files.exists(folder) else { return false }
    let root = folder + ".new"
    try Command.demand(["rm", "-rf", root], folder: options.cache)
    _ = try GameTree(copying: options.tree, sources: .copied, to: root)
    try install(root)
    // Otherwise all suites would measure the changed sources at once.
    let measuring = try LabJob { _ = try BuildProbe(root: root).measure() }
    _ = try Command.run(["sh", "-c", RebuildCommand.text(for: root)], folder: options.cache, within: 3_600) {
      LabClock.pause(0.2)
    }.demand("the build of the extension")
    try measuring.finish()
    let script = """
      new=$1 to=$2; shift 2; mkdir "$new/kept" && (cd "$new" && mv "$@" kept) && mv -T "$new/kept" "$to" && rm -r "$new" &&
      find "${to%/*}" -mindepth 1 -maxdepth 1 -mtime +0 -exec rm -r {} +
      """
    try Command.demand(
      ["sh", "-c", script, "sh", root, folder] + BuildCache.sources + ["map-server"], folder: options.cache)
    return true
  }
}
