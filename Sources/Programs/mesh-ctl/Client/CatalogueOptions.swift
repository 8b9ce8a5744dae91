import ArgumentParser
import Control
import Hashing
import Wire
import WorldData

/// The options of `world build` and `deploy` that change the client catalogue.
struct CatalogueOptions: ParsableArguments {
  @Option(
    name: .long,
    help: ArgumentHelp(
      "The game client as players receive it, for mesh-connect to check (default: keep the previous list).",
      valueName: "folder"))
  var clientFiles: String?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "With --client-files: a name or path to leave out, with * and ?; may be repeated. Replaces the previous "
        + "patterns; '' removes them.", valueName: "pattern"))
  var clientExclude: [String] = []

  @Flag(name: .long, help: "Remove the list of client files.")
  var noClientFiles: Bool = false

  @Option(
    name: .long,
    help: ArgumentHelp("Where players get help, such as a web address (default: keep it).", valueName: "text"))
  var supportContact: String?

  @Flag(name: .long, help: "Remove the support contact.")
  var noSupportContact: Bool = false

  var isGiven: Bool { clientFiles != nil || noClientFiles || supportContact != nil || noSupportContact }

  /// Without the spaces and line ends that pasting leaves around it.
  private var contact: String? {
    supportContact.map { String($0.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed()) }
  }

  func validate() throws {
    guard !noClientFiles || clientFiles == nil, !noSupportContact || supportContact == nil else {
      throw ValidationError("an option cannot be combined with its --no- form.")
    }
    guard clientExclude.isEmpty || clientFiles != nil else {
      throw ValidationError("--client-exclude goes with --client-files.")
    }
    guard clientExclude.count <= ClientCatalogue.exclusionLimit else {
      throw ValidationError("at most \(ClientCatalogue.exclusionLimit) --client-exclude.")
    }
    if let pattern = clientExclude.first(where: { !$0.isEmpty && ClientExclusion($0) == nil }) {
      throw ValidationError(
        "--client-exclude `\(pattern.printable(limit: 60))` is not a path of up to 255 bytes inside the game's folder.")
    }
    if let contact, contact.isEmpty || !ClientCatalogue.isShortLine(contact) || contact.contains("\u{fffd}") {
      throw ValidationError("--support-contact is one line of UTF-8 text, of 1 to 255 bytes.")
    }
  }

  /// The previous catalogue with these options applied. The caller sets the neighbours.
  func apply(to previous: ClientCatalogue?, _ console: Console) throws(Fault) -> ClientCatalogue {
    var catalogue = previous ?? ClientCatalogue()
    catalogue.supportContact = noSupportContact ? "" : contact ?? catalogue.supportContact
    if noClientFiles { (catalogue.files, catalogue.exclusions) = ([], []) }
    guard let clientFiles else { return catalogue }
    let exclusions = (clientExclude.isEmpty ? catalogue.exclusions : clientExclude).compactMap(ClientExclusion.init)
    let folder = try ClientFolder(clientFiles, excluding: exclusions)
    for exclusion in exclusions where !folder.hasUsed(exclusion) {
      console.say("warning: the exclusion `\(exclusion.text.printable())` matches no client file")
    }
    (catalogue.files, catalogue.exclusions) = (try folder.hashFiles(console), exclusions.map(\.text))
    console.say("client: \(Plural.of(catalogue.files.count, "file")), \(Figures.bytes(catalogue.totalFileSize))")
    return catalogue
  }
}

extension ClientCatalogue {
  func summary(listsFiles: Bool) -> CatalogueSummary {
    var summary = CatalogueSummary(fileCount: files.count, fileBytes: totalFileSize, neighbours: neighbourCount)
    summary.supportContact = supportContact.isEmpty ? nil : supportContact
    summary.exclusions = exclusions
    if listsFiles { summary.files = files.map { .init(path: $0.path, size: $0.size, hash: $0.hash.hex) } }
    return summary
  }
}
