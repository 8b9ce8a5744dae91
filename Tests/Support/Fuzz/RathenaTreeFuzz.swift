import Configuration
import RathenaTree

/// rAthena's configuration dialects, the secret filter, and the decoding of saved text.
func fuzzRathenaConfiguration(_ bytes: UnsafeRawBufferPointer) {
  let content = [UInt8](bytes)
  for dialect in ConfigurationDialect.allCases {
    precondition(
      dialect.pairs(in: content).allSatisfy { (1..<ConfigurationDialect.lineLimit).contains($0.value.count) })
  }
  let shared = PrivateSettings.removed(from: content)
  precondition(PrivateSettings.removed(from: PrivateSettings.restored(in: shared, from: content)) == shared)
  precondition(RuleText.withUnixLineEnds(content)?.last ?? 0x0a == 0x0a)
  precondition(SavedText.normalized(bytes)?.contains(0x0d) != true)
  keep(RuleText.paths(after: "Path:", in: content).count)
  for mentions in PathMentions.allCases { keep(mentions.paths(in: content).count) }
  keep(FileManifest(content).scriptLists(isRenewal: true).count)
  keep((try? TypedManifest(content, of: "/nonexistent"))?.warnings.count ?? 0)
  keep(IgnoredMapLines.warnings(for: content, file: "maps").count)
  for isYAML in [true, false] { keep(MapIndex.names(in: content, isYAML: isYAML).count) }
  keep(ExtensionSources.version(in: content) ?? 0)
  keep(OptionalFeature.all(in: content).count)
  keep(OverrideAdvice.names(in: String(decoding: content, as: UTF8.self)).count)
  keep(OverrideAdvice.draft(of: "f", in: Array("int f(".utf8) + content, isHeader: false)?.count ?? 0)
  if let hook = try? HookFile(content, at: "hook"), hook.block == nil {
    let installed = try? HookFile(hook.content(with: ["line"]), at: "hook")
    precondition(installed?.block == ["line"] && installed?.content(with: nil) == content)
  }
}
