import Control
import Enrolment
import SecureChannel

/// The lines of `init` and `admit`, as people paste them.
enum PastedLine {
  case request, welcome

  /// - Parameter read: the line's parser.
  func find(in text: String, read: (String) throws(AdmissionError) -> Void) throws(Fault) -> String {
    do throws(PastedText.Failure) {
      return try PastedText(text).line(beginningWith: self == .request ? "mesh-request-1:" : "mesh-welcome-1:") {
        do throws(AdmissionError) {
          try read($0)
          return true
        } catch {
          return !error.isAboutText
        }
      }
    } catch {
      throw Fault(self == .request ? .requestDamaged : .welcomeDamaged, ["reason": error.cause])
    }
  }
}

extension AdmissionError {
  /// The other errors concern the content of an intact line.
  fileprivate var isAboutText: Bool {
    switch self {
    case .strangeCharacter, .cut, .tooLong, .damaged: true
    default: false
    }
  }
}
