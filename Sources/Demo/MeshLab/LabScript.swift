/// The rAthena script of the lab's game.
enum LabScript {
  /// `@cross MAP X Y` warps like a portal.
  /// A stock map-server sends zeny only when they change, so without the login event a client would not see a loss.
  static let text: String = """
    -\tscript\tMeshLab\t-1,{
    OnInit:
      bindatcmd "cross", "MeshLab::OnCross";
      end;
    OnCross:
      warp .@atcmd_parameters$[0], atoi(.@atcmd_parameters$[1]), atoi(.@atcmd_parameters$[2]);
      end;
    OnPCLoginEvent:
      Zeny = Zeny;
      end;
    }

    """
}
