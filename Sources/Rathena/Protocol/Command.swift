/// Commands of the frames that a bridge must know. `FrameCatalogue` has all of them.
package enum Command {
  package static let login: UInt16 = 0x2af8
  package static let loginAnswer: UInt16 = 0x2af9
  package static let mapList: UInt16 = 0x2afa
  package static let welcome: UInt16 = 0x2afb
  package static let askStatusChanges: UInt16 = 0x2afc
  package static let authAccepted: UInt16 = 0x2afd
  package static let userCount: UInt16 = 0x2afe
  package static let userList: UInt16 = 0x2aff
  package static let worldCount: UInt16 = 0x2b00
  package static let saveCharacter: UInt16 = 0x2b01
  package static let backToCharSelect: UInt16 = 0x2b02
  package static let changeServer: UInt16 = 0x2b05
  package static let changeServerAnswer: UInt16 = 0x2b06
  package static let othersMaps: UInt16 = 0x2b04
  package static let removeFriend: UInt16 = 0x2b07
  package static let askName: UInt16 = 0x2b08
  package static let nameAnswer: UInt16 = 0x2b09
  package static let askCooldowns: UInt16 = 0x2b0a
  package static let sexChanged: UInt16 = 0x2b0d
  package static let divorce: UInt16 = 0x2b11
  package static let divorced: UInt16 = 0x2b12
  package static let ownAddress: UInt16 = 0x2b13
  package static let banned: UInt16 = 0x2b14
  package static let saveCooldowns: UInt16 = 0x2b15
  package static let characterOffline: UInt16 = 0x2b17
  package static let allOffline: UInt16 = 0x2b18
  package static let characterOnline: UInt16 = 0x2b19
  package static let fameLists: UInt16 = 0x2b1b
  package static let saveStatusChanges: UInt16 = 0x2b1c
  package static let askAddress: UInt16 = 0x2b1e
  package static let statusChanges: UInt16 = 0x2b1d
  package static let kick: UInt16 = 0x2b1f
  package static let serverGone: UInt16 = 0x2b20
  package static let saveAnswer: UInt16 = 0x2b21
  package static let famePoints: UInt16 = 0x2b22
  package static let keepalive: UInt16 = 0x2b23
  package static let keepaliveAnswer: UInt16 = 0x2b24
  package static let adoptionEnded: UInt16 = 0x2b25
  package static let authRequest: UInt16 = 0x2b26
  package static let authRefused: UInt16 = 0x2b27
  package static let vipStatus: UInt16 = 0x2b2b
  package static let askBonusScripts: UInt16 = 0x2b2d
  package static let saveBonusScripts: UInt16 = 0x2b2e
  package static let bonusScripts: UInt16 = 0x2b2f
  package static let announcement: UInt16 = 0x3000
  package static let whisper: UInt16 = 0x3001
  package static let whisperResult: UInt16 = 0x3002
  package static let saveRegistry: UInt16 = 0x3004
  package static let askRegistry: UInt16 = 0x3005
  package static let itemAnnouncement: UInt16 = 0x3009
  package static let askGuildStorage: UInt16 = 0x3018
  package static let saveGuildStorage: UInt16 = 0x3019
  package static let createParty: UInt16 = 0x3020
  package static let askParty: UInt16 = 0x3021
  package static let joinParty: UInt16 = 0x3022
  package static let partyMessage: UInt16 = 0x3027
  package static let createGuild: UInt16 = 0x3030
  package static let askGuild: UInt16 = 0x3031
  package static let joinGuild: UInt16 = 0x3032
  package static let leaveGuild: UInt16 = 0x3034
  package static let guildMessage: UInt16 = 0x3037
  package static let askCastles: UInt16 = 0x3040
  package static let saveCastle: UInt16 = 0x3041
  package static let askInbox: UInt16 = 0x3048
  package static let readMail: UInt16 = 0x3049
  package static let takeAttachment: UInt16 = 0x304a
  package static let deleteMail: UInt16 = 0x304b
  package static let returnMail: UInt16 = 0x304c
  package static let sendMail: UInt16 = 0x304d
  package static let openAuction: UInt16 = 0x3051
  package static let bid: UInt16 = 0x3055
  package static let returnBoundItems: UInt16 = 0x3056
  package static let askQuests: UInt16 = 0x3060
  package static let saveQuests: UInt16 = 0x3061
  package static let askAchievements: UInt16 = 0x3062
  package static let saveAchievements: UInt16 = 0x3063
  package static let claimReward: UInt16 = 0x3064
  package static let askStorage: UInt16 = 0x308a
  package static let saveStorage: UInt16 = 0x308b
  package static let askClans: UInt16 = 0x30a0
  package static let clanMessage: UInt16 = 0x30a1
  package static let clanLeft: UInt16 = 0x30a2
  package static let clanJoined: UInt16 = 0x30a3
  package static let whisperToServers: UInt16 = 0x3801
  package static let whisperAnswer: UInt16 = 0x3802
  package static let registry: UInt16 = 0x3804
  package static let guildStorage: UInt16 = 0x3818
  package static let guildStorageSaved: UInt16 = 0x3819
  package static let partyInfo: UInt16 = 0x3821
  package static let partyLeft: UInt16 = 0x3824
  package static let partyDisbanded: UInt16 = 0x3826
  package static let guildInfo: UInt16 = 0x3831
  package static let guildLeft: UInt16 = 0x3834
  package static let guildDisbanded: UInt16 = 0x3836
  package static let guildMemberChanged: UInt16 = 0x383a
  package static let guildPositionChanged: UInt16 = 0x383b
  package static let guildMasterChanged: UInt16 = 0x3843
  package static let inbox: UInt16 = 0x3848
  package static let boundItemsRemoved: UInt16 = 0x3856
  package static let attachment: UInt16 = 0x384a
  package static let boundItems: UInt16 = 0x3857
  package static let quests: UInt16 = 0x3860
  package static let achievements: UInt16 = 0x3862
  package static let storage: UInt16 = 0x388a
  package static let storageSaved: UInt16 = 0x388b
  package static let storageTable: UInt16 = 0x388c
  package static let clans: UInt16 = 0x38a0
  package static let clanCount: UInt16 = 0x38a2

  /// Whether a map-server's frame has a place in its reign's sequence. What it says of itself, and asks once in its start, has
  /// none: its host says it again to each bridge, in front of what is numbered.
  package static func isNumbered(_ command: UInt16) -> Bool {
    switch command {
    case login, mapList, userList, ownAddress, keepalive, askCastles, askClans: false
    default: true
    }
  }

  /// Whether a frame waits while the char-server or the bridge is away. A fork's own frames do.
  package static func mayWait(_ command: UInt16) -> Bool { FrameCatalogue.request(command)?.outage != .drop }

  /// The command of bytes that may not be a whole frame; 0 when there is none.
  package static func of(_ bytes: UnsafeRawBufferPointer) -> UInt16 {
    bytes.count < 2 ? 0 : UInt16(bytes[0]) | UInt16(bytes[1]) << 8
  }

  package static func isOfCastles(_ command: UInt16) -> Bool { command == askCastles || command == saveCastle }

  /// The inter-server frame of the char-server that has the layout of a map-server's (3000 → 3800).
  package static func mirrored(_ request: UInt16) -> UInt16 { request &+ 0x0800 }
}

/// Reasons of 2b1f.
package enum KickReason {
  package static let someoneElseLoggedIn: UInt8 = 2
}
