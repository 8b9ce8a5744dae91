import RathenaProtocol
import Wire

/// Mail attachments that have gone to a map-server with the extension, until the character is saved.
///
/// The char-server deletes an attachment when it hands it over, and the extension saves the character in the next batch. A
/// character who enters again without any save in between has therefore lost the attachment in a crash.
struct UnsavedAttachments {
  private static let limitPerCharacter: Int = 32

  struct Attachment {
    /// The 304d that returns it.
    let mail: [UInt8]
    let reign: Reign
  }

  private var attachments: NewestEntries<UInt32, [Attachment]> = NewestEntries(atLeast: 1_024)

  func contains(where isMatch: (Attachment) -> Bool) -> Bool { attachments.values.joined().contains(where: isMatch) }

  mutating func note(_ attachment: Attachment, for character: UInt32) {
    let earlier = attachments[character] ?? []
    attachments.set(earlier.suffix(UnsavedAttachments.limitPerCharacter - 1) + [attachment], for: character)
  }

  /// Forgets the character's attachments, and returns them.
  @discardableResult
  mutating func take(of character: UInt32) -> [Attachment] {
    guard let taken = attachments[character], !taken.isEmpty else { return [] }
    attachments.set([], for: character)
    return taken
  }
}
