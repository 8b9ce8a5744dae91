/// Makes a tree's scripts many times as large, by loading copies of them under new names.
enum ScriptCopies {
  /// Gets the tree's mode, the number of copies and `renaming`.
  private static let copying: String = #"""
    list() {
      tr -d '\r' <"$1" | while read -r key path _; do
        case $key in import:) list "$path" ;; npc:) [ ! -f "$path" ] || echo "$path" ;; esac
      done
    }
    mapfile -t files < <(list "npc/$1/scripts_main.conf" | awk '!seen[$0]++')
    for ((copy = 1; copy <= $2; copy++)); do
      printf '%s\n' "${files[@]%/*}" | sort -u | sed "s,^npc,npc/copy$copy," | xargs mkdir -p
      printf "npc: npc/copy$copy/%s\n" "${files[@]#npc/}" >>npc/scripts_custom.conf
      awk -F '\t' -v OFS='\t' -v copy="$copy" -v copies="$2" "$3" pass=1 "${files[@]}" pass=2 "${files[@]}"
    done
    """#

  /// An awk program. It renames NPCs and functions, and the NPCs' names in events and commands. It leaves out lines
  /// without code, and moves a map's copies beyond 200 to the fields, because rAthena allows 512 NPCs on a map.
  private static let renaming: String = #"""
    { isNPC = $2 ~ /^script(\(|$)/ && $1 ~ /^(-|[^\/ ,]+,.*)$/; name = $3; sub(/.*::/, "", name) }
    pass == 1 && $2 == "monster" && $1 ~ /^[a-z_]+(fild|dun)[0-9]+,/ && $1 !~ /^gef/ {
      split($1, place, ","); if (!isSpare[place[1]]++) spare[spares++] = place[1]
    }
    pass == 1 { if (isNPC) renamed[name] = "c" copy "_" ++count; next }
    FNR == 1 { close(output); output = FILENAME; sub(/^npc/, "npc/copy" copy, output); printf "" >output }
    $2 ~ /^(duplicate\(|warp|mapflag$|(boss_)?monster$|[a-z]*shop$)/ && $1 != "" && NF > 2 { next }
    $1 == "function" && $2 == "script" { $3 = $3 "_c" copy }
    isNPC {
      sub(/::.*/, "", $3); $3 = $3 "::" renamed[name]
      split($1, place, ",")
      if ($1 != "-" && ++placed[place[1]] * copies > 200) $1 = spare[moved++ % spares] ",1,1,4"
    }
    !isNPC && (parts = split($0, part, "\"")) > 2 {
      line = part[1]
      for (i = 2; i <= parts; i++) {
        end = index(part[i] "::", "::"); name = substr(part[i], 1, end - 1)
        isName = i % 2 == 0 && name in renamed && (end <= length(part[i]) || part[i - 1] ~ /npc[ (]*$/)
        line = line "\"" (isName ? renamed[name] substr(part[i], end) : part[i])
      }
      print line >output; next
    }
    { print >output }
    """#

  static func add(_ count: Int, to tree: GameTree, isRenewal: Bool) throws {
    try tree.append("\n", to: "npc/scripts_custom.conf")
    let arguments: [String] = [isRenewal ? "re" : "pre-re", "\(count)", renaming]
    try Command.demand(
      ["env", "-C", tree.root, "LC_ALL=C", "bash", "-ec", copying, "bash"] + arguments, folder: tree.root + "/log")
  }
}
