/// Ordinary play, checked in the database. Each scene is played on class 0 hosts and on class 1 hosts.
enum PlayScene: String, CaseIterable {
  case trade, mail, party, guild, storage
  case guildStorage = "guild-storage"
  case bank, castle, pet, homunculus, mercenary, clan, friends, marriage, quests
  case bonusScript = "bonus-script"
  case whispers, sessions, gm, autotrade

  func play(on stage: PlayChecks) throws {
    let (economy, social, character) = (
      EconomyScenes(stage: stage), SocialScenes(stage: stage), CharacterScenes(stage: stage)
    )
    switch self {
    case .trade: try economy.trade()
    case .mail: try economy.mail()
    case .storage: try economy.storage()
    case .guildStorage: try economy.guildStorage()
    case .bank: try economy.bank()
    case .autotrade: try economy.autotrade()
    case .party: try social.party()
    case .guild: try social.guild()
    case .castle: try social.castle()
    case .clan: try social.clan()
    case .friends: try social.friends()
    case .marriage: try social.marriage()
    case .whispers: try social.whispers()
    case .pet: try character.pet()
    case .homunculus: try character.homunculus()
    case .mercenary: try character.mercenary()
    case .quests: try character.quests()
    case .bonusScript: try character.bonusScript()
    case .sessions: try character.sessions()
    case .gm: try character.gameMaster()
    }
  }
}
