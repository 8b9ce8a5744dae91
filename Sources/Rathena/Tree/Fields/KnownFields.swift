/// The fields of players and monsters that the mesh knows. A test compares them with `Tests/Inventories`.
package enum KnownFields {
  /// By class. `name.*` stands for all members of a struct.
  package static let names: [String: Set<Substring>] = [
    "map_session_data": player, "mob_data": monster, "unit_data": unit,
  ].mapValues { Set($0.split(whereSeparator: \.isWhitespace)) }

  static func has(_ name: String, in type: String) -> Bool {
    names[type].map { $0.contains(name[...]) || $0.contains(name.prefix { $0 != "." } + ".*") } ?? false
  }

  private static let player: String = """
    abyssball abyssball_old achievement_data.* add_def add_drop add_max_weight add_mdef add_mdmg addeff addeff_atked
    addeff_onskill addskillrange adopt_invite aprate areanpc auction.amount auction.index autobonus autobonus2
    autobonus3 autospell autospell2 autospell3 autotrade_tid avail_quests bank_vault base_status battle_status bg_id
    bg_queue_id bl bonus.* bonus_script.* buyer_id buyingstore c_marker callshop_master_npcid canequip_tick
    canlog_tick cansendmail_tick canskill_tick cantalk_tick canusecashfood_tick canuseitem_tick captcha_upload.cd
    captcha_upload.upload_size cart cart_num cart_weight cart_weight_max cashPoints castrate catch_target_class
    change_level_2nd change_level_3rd change_level_4th channel_count channel_tick channels chatID clan clanspy class_
    client_tick cloaked_npc cloneskill_idx combos cook_mastery count_rewarp crate_rate critical_rate cryptKey
    deal.inventory_space deal.item.amount deal.item.index deal.weight deal.zeny debug_file debug_func debug_line
    def2_rate def_rate def_set_race.* delayed_damage devotion die_counter disguise dmglog dsprate duel_group
    duel_invite ed emotionlasttime equip_index equip_switch_index equipswitch_tick eventcount eventqueue eventtimer
    expiration_tid expiration_time fakename fd feel_map.index feel_map.m finaladd_class finaladd_race flee2_rate
    flee_rate flicker followtarget followtimer fontcolor friend_req gcbind group group_id guild guild_alliance
    guild_alliance_account guild_emblem_id guild_invite guild_invite_account guild_x guild_y guildspy hatEffects
    hate_mob hd head_dir hit_rate hp_loss.* hp_regen.* hp_vanish hp_vanish_race.* hplus_rate hprate hprecov_rate
    idletime idletime_hom idletime_mer ignore.name indexed_bonus.* instance_id instance_mode inventory inventory_data
    invincible_timer item_delay.nameid item_delay.tick itemgrouphealrate itemgroupsphealrate itemhealrate itemid
    itemindex itemsphealrate kafraPoints killedgid killedrid killerrid ks_floodprotect_tick langtype
    last_addeditem_index left_weapon login_id1 login_id2 macro_detect mail.changed mail.dest_id mail.inbox
    mail.item.amount mail.item.details mail.item.index mail.item.nameid mail.pending_slots mail.pending_weight
    mail.pending_zeny mail.zeny mapindex matk_rate max_weight md mdef2_rate mdef_rate mdef_set_race.* menuskill_id
    menuskill_val menuskill_val2 message mission_count mission_mobid mres_rate norecover_state_race.* npc_amount npc_id
    npc_id_dynamic npc_idle_tick npc_idle_timer npc_idle_type npc_item_flag npc_menu npc_menu_npcid npc_ontouch_
    npc_shopid npc_str npc_timer_id num_quests pandas.* party_booking_requests party_creating party_invite
    party_invite_account party_joining partyspy patk_rate pd percent_hp_regen.* percent_sp_regen.* permissions
    potion_success_counter premiumStorage previous_st progressbar.npc_id progressbar.timeout pvp_lastusers pvp_lost
    pvp_point pvp_rank pvp_timer pvp_won qi_display quest_log regen regs rental_timer reproduceskill_idx res_rate
    reseff respawn_tid right_weapon roulette.bonusItemID roulette.claimPrize roulette.prizeIdx roulette.prizeStage
    roulette.stage roulette.tick roulette_point.bronze roulette_point.gold roulette_point.silver save_quest sc
    sc_display sc_display_count scd searchstore servant_sign servantball servantball_old setlook_head_bottom
    setlook_head_mid setlook_head_top setlook_robe shadowform_id skill_id_dance skill_id_old skill_id_song
    skill_keep_using.level skill_keep_using.skill_id skill_keep_using.target skill_keep_using.tid skill_lv_dance
    skill_lv_old skill_lv_song skillatk skillblown skillcastrate skillcooldown skilldelay skillfixcast
    skillfixcastrate skillheal skillheal2 skillitem skillitem_keep_requirement skillitemlv skillnorequire skillusesp
    skillusesprate skillvarcast smatk_rate soulball soulball_old sp_loss.* sp_regen.* sp_vanish sp_vanish_race.*
    special_state.* spirit_timer spiritball spiritball_old spiritcharm spiritcharm_timer spiritcharm_type sprate
    sprecov_rate sregen ssregen st state.abra_flag state.active state.arrow_atk state.autocast state.autoloot
    state.autolootid state.autolooting state.autoloottype state.autotrade state.banking state.barter_extended_open
    state.barter_open state.block_action state.buyingstore state.callshop state.cashshop_open state.changemap
    state.connect_new state.dead_sit state.deal_locked state.debug_remove_map state.disable_atcommand_on_npc
    state.doridori state.enchantgrade_open state.gangsterparadise state.gmaster_flag state.hold_recalc
    state.hpmeter_visible state.ignoreAll state.ignoretimeout state.inventory_expansion_amount
    state.inventory_expansion_confirmation state.isBoundTrading state.item_enchant_index state.item_reform
    state.keepshop state.keepsuspend state.killable state.killer state.laphine_synthesis state.laphine_upgrade
    state.lesseffect state.lr_flag state.mail_writing state.menu_or_input state.night state.noask state.noks
    state.pc_loaded state.pending_vending_ui state.permanent_speed state.pmap state.prevend state.refineui_open
    state.rest state.rewarp state.roulette_open state.sale_open state.showdelay state.showexp state.showzeny
    state.size state.snovice_dead_flag state.storage_flag state.stylist_open state.trading state.using_fake_npc
    state.vending state.warping state.workinprogress status status_damage_adjust status_damagerate_adjust stealth
    stellar_mark storage subele2 subrace3 subskill tid_queue_active titles trade_partner trade_partner.id
    trade_partner.lv ucd ud united_soul vars_dirty vars_ok vars_received vd vend_num vend_skill_lv vended_id vender_id
    vending vip weapontype1 weapontype2 weight
    """

  private static let monster: String = """
    areanpc_id attacked_id base_status bg_id bl can_summon centerX centerY damagetaken db deletetimer dmglog
    dmglog.dmg dmglog.flag dmglog.id dmgtick guardian_data idle_event last_canmove last_linktime last_pcneartime
    last_skillcheck last_thinktime level lootitem_count lootitems master_dist master_id min_chase mob_id
    move_fail_count name next_thinktime next_walktime norm_attacked_id npc_event pandas.base_exp pandas.job_exp
    pandas.special_setunitdata sc skill_idx skilldelay spawn spawn_timer special_state.ai special_state.clone
    special_state.size spotted_log state.aggressive state.alchemist state.attacked_count state.boss state.can_escape
    state.copy_master_mode state.npc_killmonster state.provoke_flag state.rebirth state.skillstate
    state.soul_change_flag state.steal_coin_flag state.steal_flag status target_id tdmg tomb_nid trickcasting ucd ud
    vd vd_changed walktoxy_fail_count
    """

  private static let unit: String = """
    attackabletime attacktarget_lv attacktimer bl canact_tick canmove_tick chaserange dir dmg_tick endure_tick
    group_id hatEffects immune_attack pos.sx pos.sy pos.tick pos.x pos.y shadow_scar_timer skill_id skill_lv
    skilltarget skilltimer skilltimerskill skillunits skillunittick skillx skilly state.attack_continue
    state.blockedmove state.blockedskill state.change_walk_target state.force_walk state.ignore_cell_stack_limit
    state.running state.skillcastcancel state.speed_changed state.step_attack state.walk_easy state.walk_script
    stepaction stepskill_id stepskill_lv steptimer sx sy target target_count target_to title to_x to_y walk_count
    walk_done_event walkpath walktimer
    """
}
