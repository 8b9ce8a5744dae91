/// The NPC side of the trust scenes. `@npc TAG VERB [ARGUMENT]` does what a stock NPC would do after its dialogue, and
/// replies with the tag. Only `mint` is dishonest.
enum TrustScript {
  static let text: String = """
    -\tscript\tTrustLab\t-1,{
    OnInit:
      bindatcmd "npc", "TrustLab::OnCommand";
      end;
    OnCommand:
      .@tag$ = .@atcmd_parameters$[0];
      .@verb$ = .@atcmd_parameters$[1];
      .@number = atoi(.@atcmd_parameters$[2]);
      if (.@verb$ == "party") .@reply$ = strcharinfo(1);
      else if (.@verb$ == "guild") .@reply$ = strcharinfo(2);
      else if (.@verb$ == "master") .@reply$ = "" + is_guild_leader();
      else if (.@verb$ == "guildskill") .@reply$ = "" + getgdskilllv(getcharid(2), .@number);
      else if (.@verb$ == "zeny") .@reply$ = "" + Zeny;
      else if (.@verb$ == "maxhp") .@reply$ = "" + MaxHp;
      else if (.@verb$ == "partner") .@reply$ = "" + getpartnerid();
      else if (.@verb$ == "pet") .@reply$ = getpetinfo(PETINFO_NAME);
      else if (.@verb$ == "homunculus") .@reply$ = gethominfo(2);
      else if (.@verb$ == "mercenary") .@reply$ = "" + getmercinfo(1);
      else if (.@verb$ == "storage") openstorage;
      else if (.@verb$ == "guildstorage") .@reply$ = "" + guildopenstorage();
      else if (.@verb$ == "guildexp") guildgetexp .@number;
      else if (.@verb$ == "cart") setcart 1;
      else if (.@verb$ == "egg") makepet 1002;
      else if (.@verb$ == "incubator") bpet;
      else if (.@verb$ == "takeegg") delitem 9001, 1;
      else if (.@verb$ == "hire") mercenary_create 6017, 1800000;
      else if (.@verb$ == "joinclan") clan_join 1;
      else if (.@verb$ == "leaveclan") clan_leave;
      else if (.@verb$ == "marry") marriage rid2name(.@number);
      else if (.@verb$ == "divorce") divorce;
      else if (.@verb$ == "quest") setquest .@number;
      else if (.@verb$ == "finish") { completequest .@number; getexp 300, 100; getitem 501, 3; Zeny += 500; }
      else if (.@verb$ == "achieve") achievementcomplete .@number;
      else if (.@verb$ == "bless") bonus_script "{ bonus bMaxHP,1000; }", 600;
      else if (.@verb$ == "conquer") doevent "Agit#prtg_cas01::OnAgitBreak";
      else if (.@verb$ == "invest") { Zeny -= 5000; setcastledata "prtg_cas01", CD_INVESTED_ECONOMY, 1; }
      else if (.@verb$ == "mint") Zeny += .@number;
      else if (.@verb$ == "gift") {
        setarray .@items[0], 501;
        setarray .@amounts[0], 2;
        mail .@number, "Event", "Gift", "A gift", 700, .@items, .@amounts;
      }
      else .@reply$ = "unknown verb";
      dispbottom .@tag$ + "=" + .@reply$;
      end;
    }
    """
}
