// Generated from extension/mesh/topics.inc, which describes the topics.

package enum RelayTopic: UInt8, Sendable {
  case receipt = 0
  case hello = 1
  case ready = 2
  case leader = 3
  case miss = 4
  case doorChange = 5
  case carriedAgain = 6
  case guildStorage = 7
  case reload = 8
  case stateAuthor = 9
  case answer = 10
  case variablePages = 11
  case lateLogout = 12
  case ownerCutOff = 13
  case restoredPickup = 15
  case presence = 16
  case session = 17
  case partyInvitation = 20
  case guildInvitation = 21
  case invitationAnswer = 22
  case friendRequest = 23
  case friendAnswer = 24
  case friendRemoval = 25
  case channelMessage = 26
  case channelCommand = 27
  case emergencyCall = 28
  case familyCall = 29
  case shopSearch = 30
  case queueRequest = 31
  case guildStorageLog = 32
  case duelSeat = 33
  case channelCounts = 34
  case clientPacket = 40
  case itemAnnouncement = 41
  case captchaUpload = 42
  case parentProtection = 43
  case channelNotice = 44
  case variable = 64
  case initialVariable = 65
  case call = 66
  case startUpCalls = 67
  case exportNpc = 68
  case castle = 69
  case saleStock = 70
  case replicated = 71
  case lock = 80
  case instanceList = 110
  case instanceTickets = 111
  case instanceRequest = 112
  case mapRules = 120
  case channelList = 121
  case partyLeader = 122
  case queueNews = 123
  case queueMembers = 124
  case battlegrounds = 125
  case gmCommand = 128
  case trustedCall = 192
  case trustedStartUpCalls = 193
  case scriptMove = 194
  case playerCall = 200
  case scriptCommand = 224

  /// Also for the numbers that only a later extension knows.
  static func purpose(of number: UInt8) -> RelayMessage.Purpose {
    switch number {
    case 192...: .operatorOnly
    case 128...: .command
    case 64...: .script
    case 16...: .player
    default: .mesh
    }
  }
}
