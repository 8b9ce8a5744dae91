import RathenaTree

/// Decides whether a template can reload an edit of the battle settings with the same result as a start.
enum BattleSettings {
  /// Why it cannot, as the rest of a sentence about the file.
  static func obstacle(from old: [UInt8], to new: [UInt8]) -> String? {
    let (before, after): ([String: [[UInt8]]], [String: [[UInt8]]]) = (values(in: old), values(in: new))
    for key in Set(before.keys).union(after.keys).sorted() where before[key] != after[key] {
      if key == "import" { return "changes its imports" }
      if key.hasPrefix("feature.") || atStart.contains(key) { return "changes \(key), which needs a start" }
      if !reloadable.contains(key) { return "changes \(key), which is not one of rAthena's own settings" }
    }
    return nil
  }

  private static func values(in content: [UInt8]) -> [String: [[UInt8]]] {
    var values: [String: [[UInt8]]] = [:]
    for pair in ConfigurationDialect.battle.pairs(in: content) { values[pair.key, default: []].append(pair.value) }
    return values
  }

  private static func words(_ text: String) -> Set<String> {
    Set(text.split(whereSeparator: { $0 == " " || $0 == "\n" }).map { String($0) })
  }

  /// Timers, map flags, spawn lines, sessions or a database that is never reloaded have copied these.
  private static let atStart: Set<String> = words(
    """
    area_size at_monsterignore atcommand_symbol bg_update_interval charcommand_symbol day_duration display_hallucination
    dynamic_mobs force_random_spawn homunculus_max_level homunculus_s_max_level mob_count_rate mob_respawn_time
    mob_spawn_variance night_at_start night_duration override_mob_names party_update_interval pet_status_support
    ping_timer_inverval pk_mode randomize_center_cell require_glory_guild vip_gemstone vip_storage_increase
    warp_point_debug
    """)

  /// rAthena reads these at each use, or the template reloads the database that has copied them.
  /// Nobody knows when a fork reads a setting of its own.
  private static let reloadable: Set<String> = words(
    """
    achievement_mob_share agi_penalty_count agi_penalty_num agi_penalty_target agi_penalty_type alchemist_summon_reward
    alchemist_summon_setting allow_bound_sell allow_consume_restricted_item allow_equip_restricted_item
    allow_es_magic_player allow_skill_without_day ammo_check_weapon ammo_unequip amotion_min_skill_delay ap_rate
    arrow_decrement arrow_shower_knockback assist_range at_logout_event at_mapflag at_timeout atcommand_disable_npc
    atcommand_levelup_events atcommand_mobinfo_type atcommand_slave_clone_limit atcommand_spawn_quantity_limit
    attack_attr_none attack_direction_change attack_machine_level_difference attack_walk_delay attribute_recover
    auction_feeperhour auction_maximumprice aura_lv auto_counter_type autoloot_adjust autospell_check_range
    autospell_stacking backstab_bow_penalty ban_hack_trade banana_bomb_duration base_exp_rate basic_skill_check
    battle_log bg_flee_penalty bg_long_attack_damage_rate bg_magic_attack_damage_rate bg_misc_attack_damage_rate
    bg_short_attack_damage_rate bg_weapon_attack_damage_rate bgqueue_nowarp_mapflag blacksmith_fame_refine_threshold
    block_account_in_same_party bone_drop boss_active_time boss_icewall_walk_block boss_nopc_idleskill_rate
    boss_nopc_move_rate boss_spawn_delay bowling_bash_area break_mob_equip broadcast_hide_name buyer_name
    can_damage_skill cardfix_monster_physical cart_revo_knockback cashfood_use_interval cashshop_show_points
    casting_rate castrate_dex_scale change_party_leader_samemap character_size chase_range_rate chat_warpportal
    clear_skills_on_death clear_skills_on_warp client_limit_unit_lv client_reshuffle_dice client_sort_storage
    combo_delay_rate critical_rate custom_cell_stack_limit damage_walk_delay damage_walk_delay_rate
    dancing_weaponswitch_fix dead_branch_active death_penalty_base death_penalty_job death_penalty_maxlv
    death_penalty_type debuff_on_logout default_bind_on_equip default_fixed_castrate default_walk_delay
    defunit_not_enemy delay_battle_damage delay_dependon_agi delay_dependon_dex delay_rate devotion_level_difference
    devotion_rdamage devotion_rdamage_skill_only devotion_standup_fix discount_item_point_shop disp_experience
    disp_servervip_msg disp_zeny dispel_song display_party_name display_skill_fail display_status_timers display_version
    drop_connection_on_quit drop_rate0item drop_rate_cap drop_rate_cap_vip drop_rateincrease drops_by_luk drops_by_luk2
    duel_allow_gvg duel_allow_pvp duel_allow_teleport duel_autoleave_when_die duel_only_on_same_map duel_time_interval
    emergency_call enable_baseatk enable_baseatk_renewal enable_bonus_map_drops enable_critical enable_perfect_flee
    eq_single_target_reflectable equip_natural_break_rate equip_self_break_rate equip_skill_break_rate etc_log
    exp_bonus_attacker exp_bonus_max_attacker exp_bonus_nodamage_attacker exp_calc_type exp_cost_redemptio
    exp_cost_redemptio_limit fame_forge fame_pharmacy_10 fame_pharmacy_3 fame_pharmacy_5 fame_pharmacy_7 fame_refine_lv1
    fame_refine_lv2 fame_refine_lv3 fame_taekwon_mission finger_offensive_type first_attack_loot_bonus
    flooritem_lifetime friend_auto_add gtb_sc_immunity guild_alliance_onlygm guild_aura guild_emperium_check
    guild_exp_limit guild_leaderchange_delay guild_leaderchange_woe guild_maprespawn_clones guild_max_castles
    guild_notice_changemap guild_skill_relog_delay guild_skill_relog_type gvg_flee_penalty gvg_long_attack_damage_rate
    gvg_magic_attack_damage_rate gvg_misc_attack_damage_rate gvg_short_attack_damage_rate gvg_traps_target_all
    gvg_weapon_attack_damage_rate gx_allhit gx_disptype hanbok_ignorepalette heal_exp hide_cloaked_units hide_fav_sell
    hide_woe_damage hom_delay_reset_vaporize hom_delay_reset_warp hom_idle_no_share hom_rename hom_setting
    homunculus_auto_vapor homunculus_autofeed_always homunculus_autoloot homunculus_evo_intimacy_need
    homunculus_evo_intimacy_reset homunculus_exp_gain homunculus_friendly_rate homunculus_s_growth_level
    homunculus_show_growth homunculus_starving_delay homunculus_starving_rate hp_rate hvan_explosion_intimate
    idle_no_autoloot idle_no_share idletime_hom_option idletime_mer_option idletime_option infinite_endure
    instance_block_expulsion instance_block_invite instance_block_leaderchange instance_block_leave invincible.nodamage
    invite_request_check item_auto_get item_check item_drop_add_max item_drop_add_min item_drop_card_max
    item_drop_card_min item_drop_common_max item_drop_common_min item_drop_equip_max item_drop_equip_min
    item_drop_heal_max item_drop_heal_min item_drop_mvp_max item_drop_mvp_min item_drop_mvp_mode item_drop_treasure_max
    item_drop_treasure_min item_drop_use_max item_drop_use_min item_enabled_npc item_first_get_time item_flooritem_check
    item_group_drop_max item_group_drop_min item_group_rate item_logarithmic_drops item_rate_adddrop item_rate_card
    item_rate_card_boss item_rate_card_mvp item_rate_common item_rate_common_boss item_rate_common_mvp item_rate_equip
    item_rate_equip_boss item_rate_equip_mvp item_rate_heal item_rate_heal_boss item_rate_heal_mvp item_rate_mvp
    item_rate_treasure item_rate_use item_rate_use_boss item_rate_use_mvp item_second_get_time item_stacking
    item_third_get_time item_use_interval job_exp_rate keep_ap_on_logout knockback_left ksprotection
    land_protector_behavior land_skill_limit left_cardfix_to_right loose_ap_on_death loose_ap_on_map loot_range
    macro_detection_punishment macro_detection_punishment_time macro_detection_retry macro_detection_timeout
    macrochecker_delay magic_defense_type mail_attachment_price mail_attachment_weight mail_daily_count mail_delay
    mail_show_status mail_zeny_fee major_overweight_rate manner_system map_edge_size max_ap max_aspd max_baby_parameter
    max_baby_third_parameter max_body_style max_cart_weight max_cloth_color max_def max_exp_gain_rate max_extended_aspd
    max_extended_parameter max_fourth_parameter max_guild_alliance max_hair_color max_hair_style max_heal max_heal_lv
    max_hitrate max_hp max_hp_lv150 max_hp_lv99 max_lv max_parameter max_res_mres_ignored max_sp max_summoner_aspd
    max_summoner_parameter max_third_aspd max_third_parameter max_third_trans_parameter max_trait_parameter
    max_trans_parameter max_walk_path max_walk_speed mer_idle_no_share mercenary_autoloot min_body_style min_chat_delay
    min_cloth_color min_hair_color min_hair_style min_hitrate min_npc_vendchat_distance min_shop_buy min_shop_sell
    min_skill_delay_limit mob_active_time mob_changetarget_byskill mob_critical_rate mob_icewall_walk_block
    mob_max_skilllvl mob_max_status_def mob_nopc_idleskill_rate mob_nopc_move_rate mob_npc_event_type mob_remove_damaged
    mob_remove_delay mob_size_influence mob_skill_delay mob_skill_rate mob_skill_use mob_slave_keep_target
    mob_spawn_delay mob_status_def_rate mob_unlock_time mob_warp mobs_level_up mobs_level_up_exp_rate
    mon_trans_disable_in_gvg monster_active_enable monster_ai monster_chase_refresh monster_class_change_full_recover
    monster_cloak_check_type monster_damage_delay_rate monster_eye_range_bonus monster_hp_bars_info monster_hp_rate
    monster_loot_search_type monster_loot_type monster_stuck_warning motd_type multi_level_up multi_level_up_base
    multi_level_up_job multi_trigger_trap multihit_delay mvp_exp_rate mvp_exp_reward_message mvp_hp_rate
    mvp_item_first_get_time mvp_item_second_get_time mvp_item_third_get_time mvp_to_loot_priority mvp_tomb_delay
    mvp_tomb_enabled natural_heal_skill_interval natural_heal_weight_rate natural_heal_weight_rate_renewal
    natural_healhp_interval natural_healsp_interval no_skill_delay no_spawn_on_player npc_emotion_behavior
    official_cell_stack_limit oktoberfest_ignorepalette open_box_weight_rate oridecon_research_fix over_def_bonus
    partial_name_scan party_even_share_bonus party_hp_mode party_item_share_type path_blown_halt
    pc_damage_walk_delay_rate pc_max_status_def pc_status_def_rate pet_attack_exp_rate pet_attack_exp_to_master
    pet_attack_support pet_autofeed_always pet_catch_rate pet_damage_support pet_disable_in_gvg pet_distance_check
    pet_equip_required pet_friendly_rate pet_hair_style pet_hide_check pet_hungry_delay_rate
    pet_hungry_friendly_decrease pet_ignore_infinite_def pet_legacy_formula pet_lv_rate pet_master_dead pet_max_atk1
    pet_max_atk2 pet_max_stats pet_rename pet_support_min_friendly pet_support_rate pet_unequip_destroy pet_walk_speed
    ping_time pk_level_range pk_long_attack_damage_rate pk_magic_attack_damage_rate pk_min_level
    pk_misc_attack_damage_rate pk_mode_mes pk_short_attack_damage_rate pk_weapon_attack_damage_rate plant_spawn_delay
    player_cloak_check_type player_damage_delay_rate player_invincible_time player_skill_partner_check player_skillfree
    player_skillup_limit potion_produce_rate prevent_logout prevent_logout_trigger produce_item_name_input pvp_exp
    quest_exp_rate quest_skill_learn quest_skill_reset random_monster_checklv rare_drop_announce refresh_song
    refresh_song_icon rental_item_novalue rental_mount_speed_boost rental_transaction restart_ap_rate restart_hp_rate
    restart_sp_rate resurrection_exp retaliate_to_master revive_onwarp rndopt_drop_pillar save_body_style
    save_clothcolor searchstore_maxresults searchstore_querydelay sense_type sg_angel_skill_ratio
    sg_miracle_skill_duration sg_miracle_skill_ratio shop_exp show_hp_sp_drain show_hp_sp_gain show_mob_info
    show_party_share_picker show_picker.item_type show_skill_scale show_steal_in_same_party skill_add_heal_rate
    skill_add_range skill_amotion_leniency skill_caster_check skill_delay_attack_enable skill_drop_items_full
    skill_eightpath_algorithm skill_eightpath_same_cell skill_log skill_min_damage skill_nofootset
    skill_out_range_consume skill_reiteration skill_removetrap_type skill_steal_max_tries skill_steal_random_options
    skill_trap_type skill_wall_check skillrange_by_distance skillrange_from_weapon skip_teleport_lv1_menu
    slave_active_with_master slave_stick_with_master slaves_inherit_mode slaves_inherit_speed snap_dodge sp_rate
    spawn_direction status_cast_cancel stormgust_knockback summer_ignorepalette summoner_race summoner_size
    summons_trigger_autospells switch_remove_edp synchronize_damage taekwon_mission_mobname taekwon_ranker_min_lv
    tarotcard_equal_chance teleport_on_portal trade_count_stackable trait_points_job_change transcendent_status_points
    traps_setting undead_detect_type update_enemy_position use_statpoint_table use_traitpoint_table vcast_stat_scale
    vending_max_value vending_over_max vending_tax vending_tax_min view_range_rate vip_base_exp_increase vip_bm_increase
    vip_disp_rate vip_drop_increase vip_exp_penalty_base vip_exp_penalty_job vip_job_exp_increase vip_zeny_penalty
    vit_penalty_count vit_penalty_num vit_penalty_target vit_penalty_type warg_can_falcon weapon_defense_type
    weapon_produce_rate wedding_ignorepalette wedding_modifydisplay xmas_ignorepalette zeny_from_mobs zeny_penalty
    """)
}
