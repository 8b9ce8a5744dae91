/// Ordinary play, checked in the database. Each scene is played on class 0 hosts and on class 1 hosts.
enum PlayScene: String, CaseIterable {
  case trade, mail, party, guild, storage
  case guildStorage = "guild-storage"
  case bank, castle, pet, homunculus, mercenary, clan, friends, marriage, quests
  case bonusScript = "bonus-script"
  case partingGifts = "parting-gifts"
  case whispers, sessions, gm, autotrade
  case equipment, smithing, crafting, enchanting, grading, boxes, inventory, cart, announcement
  case auction, stores, roulette, attendance
  case npcShops = "npc-shops"
  case cashShops = "cash-shops"
  case limitedSale = "limited-sale"
  case points, skills, elemental, taming, travel, airship, fame
  case superNovice = "super-novice"
  case homunculusOrders = "homunculus-orders"
  case dialogue, ignoring, questions, preferences, costume
  case chatRoom = "chat-room"
  case agency, adoption, instance, battleground
  case instanceExit = "instance-exit"
  case partyShare = "party-share"
  case partyBooking = "party-booking"
  case guildWindow = "guild-window"
  case castleWindow = "castle-window"
  case account, captcha, names
  case staffMenu = "staff-menu"
  case staffReach = "staff-reach"
  case staffRecall = "staff-recall"
  case staffKickAll = "staff-kick-all"
  case staleEntry = "stale-entry"
  case failedCaptcha = "failed-captcha"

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
    case .partingGifts: try character.partingGifts()
    case .quests: try character.quests()
    case .bonusScript: try character.bonusScript()
    case .sessions: try character.sessions()
    case .gm: try character.gameMaster()
    case .equipment: try ItemScenes(stage: stage).equipment()
    case .smithing: try ItemScenes(stage: stage).smithing()
    case .crafting: try ItemScenes(stage: stage).crafting()
    case .enchanting: try ItemScenes(stage: stage).enchanting()
    case .grading: try ItemScenes(stage: stage).grading()
    case .boxes: try ItemScenes(stage: stage).boxes()
    case .inventory: try ItemScenes(stage: stage).inventory()
    case .cart: try ItemScenes(stage: stage).cart()
    case .announcement: try ItemScenes(stage: stage).announcement()
    case .auction: try MarketScenes(stage: stage).auction()
    case .npcShops: try MarketScenes(stage: stage).npcShops()
    case .cashShops: try MarketScenes(stage: stage).cashShops()
    case .limitedSale: try MarketScenes(stage: stage).limitedSale()
    case .stores: try MarketScenes(stage: stage).stores()
    case .roulette: try MarketScenes(stage: stage).roulette()
    case .attendance: try MarketScenes(stage: stage).attendance()
    case .points: try SkillScenes(stage: stage).points()
    case .skills: try SkillScenes(stage: stage).skills()
    case .superNovice: try SkillScenes(stage: stage).superNovice()
    case .elemental: try SkillScenes(stage: stage).elemental()
    case .taming: try SkillScenes(stage: stage).taming()
    case .homunculusOrders: try SkillScenes(stage: stage).homunculusOrders()
    case .travel: try SkillScenes(stage: stage).travel()
    case .airship: try SkillScenes(stage: stage).airship()
    case .fame: try SkillScenes(stage: stage).fame()
    case .dialogue: try WindowScenes(stage: stage).dialogue()
    case .chatRoom: try WindowScenes(stage: stage).chatRoom()
    case .ignoring: try WindowScenes(stage: stage).ignoring()
    case .questions: try WindowScenes(stage: stage).questions()
    case .preferences: try WindowScenes(stage: stage).preferences()
    case .costume: try WindowScenes(stage: stage).costume()
    case .partyShare: try GroupScenes(stage: stage).partyShare()
    case .partyBooking: try GroupScenes(stage: stage).partyBooking()
    case .agency: try GroupScenes(stage: stage).agency()
    case .guildWindow: try GroupScenes(stage: stage).guildWindow()
    case .castleWindow: try GroupScenes(stage: stage).castleWindow()
    case .adoption: try GroupScenes(stage: stage).adoption()
    case .instance: try GroupScenes(stage: stage).instance()
    case .instanceExit: try GroupScenes(stage: stage).instanceExit()
    case .battleground: try GroupScenes(stage: stage).battleground()
    case .names: try NameScene(stage: stage).play()
    case .staffMenu: try StaffScenes(stage: stage).menu()
    case .staffReach: try StaffScenes(stage: stage).reach()
    case .staffRecall: try StaffScenes(stage: stage).recall()
    case .staffKickAll: try StaffScenes(stage: stage).kickAll()
    case .account: try StaffScenes(stage: stage).account()
    case .staleEntry: try StaffScenes(stage: stage).staleEntry()
    case .captcha: try StaffScenes(stage: stage).captcha()
    case .failedCaptcha: try StaffScenes(stage: stage).failedCaptcha()
    }
  }
}
