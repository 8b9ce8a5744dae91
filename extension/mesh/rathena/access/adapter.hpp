// The functions of rAthena that the extension calls. An operator replaces any of them in src/custom/mesh_adapter.inc.
//
// Every call is an unqualified name in namespace mesh, which .ci/extension_adapter.py checks. So it finds the
// operator's override if there is one, and otherwise rAthena's function with its overloads and default arguments.
#pragma once

#include "headers.hpp"

// rAthena exports these without a declaration. The macros of script.hpp need `get_val` and `push_val2`.
c_op get_com(unsigned char* code, int32* position);
int64 get_num(unsigned char* code, int32* position);
script_data* get_val(script_state* st, script_data* data);
void getring(map_session_data* sd);
bool instance_startidletimer(std::shared_ptr<s_instance_data> instance, int32 id);
int32 intif_wis_reply(int32 whisper, int32 result);
void map_iwall_nextxy(int16 x, int16 y, int8 direction, int32 step, int16* cell_x, int16* cell_y);
void mob_db_load(bool is_reload);
const char* npc_parse_duplicate(char* place, char* source, char* name, char* look, const char* start,
                                const char* buffer, const char* path, map_session_data* owner);
int32 npc_parseview(const char* look, const char* start, const char* buffer, const char* path);
script_data* push_str(script_stack* stack, c_op type, char* text);
script_data* push_val2(script_stack* stack, c_op type, int64 value, reg_db* owner);
int32 script_instancegetid(script_state* st, e_instance_mode mode);
const char* search_timer_func_list(TimerFunc function);
e_guild_storage_log storage_guild_log_read_sub(map_session_data* sd, std::vector<guild_log_entry>& log, uint32 max);
// Only a template needs these, so a fork of rAthena that has changed them still builds.
[[gnu::weak]] int32 inter_config_read(const char* path);
[[gnu::weak]] int32 log_sql_init();
[[gnu::weak]] int32 map_config_read(const char* path);
[[gnu::weak]] int32 map_sql_close();
[[gnu::weak]] int32 map_sql_init();

namespace mesh::weak {
inline const bool are_all_defined =
    &::inter_config_read && &::log_sql_init && &::map_config_read && &::map_sql_close && &::map_sql_init;
}

namespace mesh {

// mesh-ctl reads this list to explain the compiler's errors.
// clang-format off
enum class Adapted {
  achievement_update_objective, add_str, add_timer, add_timer_func_list, add_timer_interval,
  battle_config_read, battle_get_master, battle_get_value, battle_set_value, bg_queue_clear, bg_queue_join_multi,
  bg_queue_leave, bg_queue_on_accept_invite, bg_search_name, bg_search_queue, bg_send_dot_remove, bg_team_join,
  buyingstore_close, buyingstore_create, buyingstore_getdb, buyingstore_searchall,
  cashshop_buylist, cashshop_reloaddb, channel_clean, channel_create, channel_delete,
  channel_get_db, channel_gjoin, channel_haspc, channel_join, channel_name2channel, channel_pccheckgroup,
  chat_changechatowner, chat_createnpcchat, chat_createpcchat, chat_deletenpcchat, chat_joinchat, chrif_authreq,
  chrif_changemapserver, chrif_isconnected, chrif_req_login_operation, chrif_save, chrif_save_scdata, chrif_search,
  chrif_skillcooldown_save, clan_getavailablesd, clan_member_left, clan_search, clif_additem, clif_authfail_fd,
  clif_barter_extended_open, clif_barter_open, clif_bg_queue_apply_notify, clif_bg_queue_apply_result,
  clif_bg_queue_entry_init, clif_bg_queue_lobby_notify, clif_bladestop, clif_broadcast_obtain_special_item,
  clif_cashshop_result, clif_cashshop_show, clif_changechatstatus, clif_changed_dir, clif_changemap, clif_channel_msg,
  clif_clan_onlinecount, clif_cutin, clif_devotion, clif_displaymessage, clif_divorced, clif_friendslist_toggle_sub,
  clif_getip, clif_getport, clif_guild_belonginfo, clif_guild_emblem_area, clif_guild_masterormember,
  clif_guild_memberlogin_notice, clif_guild_notice, clif_guild_storage_log, clif_instance_changestatus,
  clif_instance_create, clif_instance_info, clif_instance_status, clif_macro_detector_request, clif_map_property,
  clif_npc_market_open, clif_npcbuysell, clif_party_dead, clif_party_info, clif_party_invite_reply,
  clif_party_job_and_level, clif_party_leaderchanged, clif_party_member_info, clif_progressbar_npc, clif_rental_time,
  clif_sale_amount, clif_scriptclose, clif_scriptmes, clif_search_store_info_ack, clif_search_store_info_click_ack,
  clif_search_store_info_failed, clif_sitting, clif_spawn, clif_tradecancelled, clif_updatestatus, clif_wedding_effect,
  clif_wis_message, compare_item,
  db_data2ptr, db_i642key, decode_zip, delete_timer, distance, do_close, do_final_mob, do_timer, duel_accept,
  duel_counttotal, duel_create, duel_exist, duel_get_duelid, duel_invite, duel_leave,
  flush_fifo, flush_fifos,
  get_atcommandbind_byname, get_com, get_num, get_str, get_timer, get_val, getring, gettick, gettick_nocache,
  guild2storage2, guild_agit2_end, guild_agit2_start, guild_agit3_end, guild_agit3_start, guild_agit_end,
  guild_agit_start, guild_block_skill, guild_checkskill, guild_flag_add, guild_flag_remove, guild_getavailablesd,
  guild_getindex, guild_isallied, guild_member_joined, guild_recv_memberinfoshort, guild_request_info, guild_search,
  guild_searchname, guild_send_memberinfoshort,
  hom_init_timers,
  instance_addusers, instance_delusers, instance_destroy, instance_generate_mapname, instance_reqinfo,
  instance_search_db_name, instance_startidletimer, intif_request_guild_storage, intif_send_guild_storage,
  intif_wis_reply, is_atcommand, itemdb_isstackable2, itemdb_parse_roulette_db, itemdb_reload,
  job_name,
  mail_getattachment, make_connection, make_listen_bind, map_addblock, map_addflooritem, map_addiddb,
  map_addinstancemap, map_addmap2db, map_blid_exists, map_charid2sd, map_clearflooritem, map_delblock, map_deliddb,
  map_delinstancemap, map_eraseipport, map_flag_gvg2, map_foreachinallarea, map_foreachincell, map_foreachinmap,
  map_foreachmob, map_foreachpc, map_get_new_object_id, map_getcell, map_getmapdata, map_id2bl, map_id2boss, map_id2cd,
  map_id2hd, map_id2mc, map_id2md, map_id2nd, map_id2sd, map_iwall_exist, map_iwall_nextxy, map_iwall_remove,
  map_iwall_set, map_mapindex2mapid, map_mapname2ipport, map_msg_reload, map_nick2sd, map_quit, map_reloadnpc,
  map_removemapdb, map_reqnickdb, map_search_freecell, map_setcell, map_setgatcell, map_setipport, map_usercount,
  mapindex_addmap, mapindex_getmapname, mapindex_name2idx, mapindex_removemap, mapit_alloc, mapit_first, mapit_free,
  mapit_next, mapreg_readreg, mapreg_readregstr, mapreg_reload, mapreg_setreg, mapreg_setregstr, mob_add_spawn,
  mob_clear_spawninfo, mob_db_load, mob_is_clone, mob_reload, mob_set_dynamic_viewdata, mob_spawn, mob_spawn_dataset,
  mob_target, mobdb_checkid, mobdb_searchname, mobskill_use, msg_checklangtype, mvptomb_create,
  npc_addsrcfile, npc_buysellsel, npc_check_areanpc, npc_checknear, npc_delsrcfile, npc_duplicate4instance,
  npc_event_dequeue, npc_event_do, npc_event_doall, npc_get_new_npc_id, npc_instanceinit, npc_movenpc, npc_name2id,
  npc_parse_duplicate, npc_parsesrcfile, npc_parseview, npc_read_event_script, npc_script_event, npc_scriptcont,
  npc_timerevent_start, npc_timerevent_stop, npc_unload, npc_unloadfile,
  party_booking_delete, party_booking_register, party_booking_update, party_getavailablesd, party_getmemberid,
  party_join, party_recv_movemap, party_request_info, party_search, party_searchname, pc_addeventtimer,
  pc_addspiritball, pc_addspiritcharm, pc_bound_chk, pc_can_give_items, pc_can_use_command, pc_cant_act,
  pc_checkadditem, pc_checkskill, pc_clean_skilltree, pc_close_npc, pc_delete_bg_queue_timer, pc_deleventtimer,
  pc_delinvincibletimer, pc_delitem, pc_disguise, pc_expire_check, pc_follow, pc_get_group_level, pc_getstat,
  pc_group_pc_load, pc_has_permission, pc_inventoryblank, pc_job_can_entermap, pc_macro_captcha_register,
  pc_macro_captcha_register_upload, pc_payzeny, pc_read_motd, pc_readdb, pc_readreg, pc_readregstr, pc_respawn,
  pc_search_inventory, pc_set_bg_queue_timer, pc_setnewpc, pc_setpos, pc_setreg, pc_setregstr, pc_setrestartvalue,
  pc_setstand, pc_setstat, pet_egg_search, pet_lootitem_drop, pop_stack, push_str, push_val2,
  RFIFOSKIP, rnd, run_script, run_script_main,
  safesnprintf, safestrncpy, sale_add_item, sale_find_item, sale_remove_item, sc_start, script_alloc_state,
  script_array_highest_key, script_array_update, script_detach_rid, script_free_code, script_free_state,
  script_get_constant, script_get_constant_str, script_get_parameter, script_get_userfunc_db, script_instancegetid,
  script_reg_destroy, search_timer_func_list, send_shortlist_do_sends, session_isActive, session_isValid, set_eof,
  set_reg_num, set_reg_str, setd_sub_num, setd_sub_str, settick_timer, ShowDebug, ShowError, ShowFatalError, ShowNotice,
  ShowSQL, ShowStatus, ShowWarning, skill_addtimerskill, skill_blockhomun_clear, skill_blockhomun_start,
  skill_blockmerc_clear, skill_blockmerc_start, skill_blockpc_start, skill_check_condition_castbegin, skill_get_range2,
  skill_get_time, skill_get_time2, skill_id2group, skill_initunit, skill_initunitgroup, skill_reload, skill_sit,
  skill_unit_move, Sql_EscapeStringLen, Sql_FreeResult, Sql_GetData, Sql_NextRow, Sql_Query, Sql_QueryStr,
  status_calc_bl, status_calc_bl_, status_change_end, status_change_start, status_get_sc, status_get_status_data,
  status_set_viewdata, storage_exists, storage_guild_additem2, storage_guild_delete, storage_guild_log_read_sub,
  storage_guild_storageclose, storage_guild_storageopen, storage_premiumStorage_load, storage_storageopen, strnlen,
  trade_tradecancel,
  unit_addshadowscar, unit_attack, unit_bl2ud, unit_free, unit_free_pc, unit_remove_map_pc, unit_stop_walking,
  unit_warp,
  vending_closevending, vending_getdb, vending_openvending, vending_searchall,
  WFIFOSET,
};
// clang-format on

}  // namespace mesh

/// An override is an object, because with a function argument-dependent lookup would still find rAthena's.
/// A name that is not in the list does not compile.
#define MESH_OVERRIDE(name, ...)            \
  namespace mesh {                          \
  static_assert(sizeof(Adapted::name) > 0); \
  inline constexpr auto name = __VA_ARGS__; \
  }

#if __has_include(<custom/mesh_adapter.inc>)
#include <custom/mesh_adapter.inc>
#endif
