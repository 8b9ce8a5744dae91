/// The rAthena script that gives the lab's players their commands.
///
/// | command | effect |
/// |---|---|
/// | `@cross MAP X Y` | warps like a portal; `@warp` reaches only maps of the same map-server |
/// | `@labcell TAG MAP` | replies with a walkable cell that triggers no NPC |
/// | `@labwhere TAG` | replies with the map and the save point |
/// | `@labcreate TAG NAME` | creates and destroys an instance, and replies 1 if its entry map existed |
/// | `@labenter NAME` | creates an instance and enters it |
///
/// A reply starts with the command's tag.
enum LabScript {
  static let text: String = """
    -\tscript\tLab\t-1,{
    OnInit:
      bindatcmd "cross", "Lab::OnCross";
      bindatcmd "labcell", "Lab::OnCell";
      bindatcmd "labwhere", "Lab::OnWhere";
      bindatcmd "labcreate", "Lab::OnCreate";
      bindatcmd "labenter", "Lab::OnEnter";
      end;
    OnCross:
      warp .@atcmd_parameters$[0], atoi(.@atcmd_parameters$[1]), atoi(.@atcmd_parameters$[2]);
      end;
    OnCell:
      .@map$ = .@atcmd_parameters$[1];
      freeloop 1;
      do {
        .@x = rand(1, 511);
        .@y = rand(1, 511);
        .@free = checkcell(.@map$, .@x, .@y, cell_chkpass) && !checkcell(.@map$, .@x, .@y, cell_chknpc);
      } while (!.@free && ++.@tries < 100000);
      dispbottom .@atcmd_parameters$[0] + " " + (.@free ? .@x + " " + .@y : "0 0");
      end;
    OnWhere:
      .@saved$ = getsavepoint(0) + "," + getsavepoint(1) + "," + getsavepoint(2);
      dispbottom .@atcmd_parameters$[0] + " " + strcharinfo(3) + " " + .@saved$;
      end;
    OnCreate:
      .@tag$ = .@atcmd_parameters$[0];
      deletearray .@atcmd_parameters$[0], 1;
      .@name$ = implode(.@atcmd_parameters$, " ");
      .@id = instance_create(.@name$, IM_NONE);
      if (.@id > 0) {
        .@exists = instance_mapname(instance_info(.@name$, IIT_ENTER_MAP), .@id) != "";
        instance_destroy .@id;
      }
      dispbottom .@tag$ + " " + .@exists;
      end;
    OnEnter:
      .@name$ = implode(.@atcmd_parameters$, " ");
      .@id = instance_create(.@name$, IM_CHAR);
      instance_enter .@name$, -1, -1, getcharid(0), .@id;
      end;
    }

    """

  /// A stock map-server sends zeny only when they change, so a client would not see a loss.
  static let zenyRefresh: String = """
    -\tscript\tLabZeny\t-1,{
    OnPCLoginEvent:
      Zeny = Zeny;
      end;
    }

    """
}
