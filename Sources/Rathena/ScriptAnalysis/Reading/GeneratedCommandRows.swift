// Generated from extension/mesh/commands.inc by `MESH_WRITE_PAGES=1 bootstrap/test CommandTableTests`.
extension CommandTable {
  static let generatedRows: String = """
    mapannounce forwarded map 0 call
    areaannounce forwarded map 0 call
    viewpointmap forwarded map 0 call
    killmonster forwarded map 0 call
    killmonsterall forwarded map 0 call
    mapwarp forwarded map 0 guarded
    areawarp forwarded map 0 guarded
    maprespawnguildid forwarded map 0 call
    setmapflag forwarded map 0 call
    removemapflag forwarded map 0 call
    setmapflagnosave forwarded map 0 call
    pvpon forwarded map 0 call
    pvpoff forwarded map 0 call
    gvgon forwarded map 0 call
    gvgoff forwarded map 0 call
    gvgon3 forwarded map 0 call
    gvgoff3 forwarded map 0 call
    setcell forwarded map 0 call
    setwall forwarded map 0 call
    cleanmap forwarded map 0 call
    cleanarea forwarded map 0 call
    makeitem forwarded map 2 trusted
    soundeffectall forwarded map 2 call
    playbgmall forwarded map 1 call
    monster forwarded map 0 call
    areamonster forwarded map 0 call
    guardian forwarded map 0 call
    makeitem2 forwarded map 2 trusted
    makeitem3 forwarded map 2 trusted
    makeitem4 forwarded map 2 trusted
    areapercentheal forwarded map 0 trusted
    areamobuseskill forwarded map 0 trusted
    clone forwarded map 0 trusted
    delwall forwarded world 0 call
    checkwall answered world 0 call
    mobcount answered map 0 call
    getareausers answered map 0 call
    getareadropitem answered map 0 call
    getmapflag answered map 0 call
    checkcell answered map 0 call
    getfreecell answered map 0 call
    guardianinfo answered map 0 call
    getmapunits answered map 1 call
    getareaunits answered map 1 call
    getmapusers answered map 0 custom
    getmapguildusers answered map 0 custom
    mapname2id answered map 0 custom
    duplicate one_shard map 1 none
    getunits answered world 0 custom
    mapid2name answered none 0 custom
    warpportal local map 2 none
    naviregisterwarp local map 1 none
    navigateto local map 0 none
    jobcanentermap local map 0 none
    warpwaitingpc local map 0 none
    searchstores local map 2 none
    donpcevent forwarded event 0 call
    cmdothernpc forwarded npc 0 call
    enablenpc forwarded npc 0 call
    enablenpc forwarded world 0 call
    disablenpc forwarded npc 0 call
    disablenpc forwarded world 0 call
    hideonnpc forwarded npc 0 call
    hideonnpc forwarded world 0 call
    hideoffnpc forwarded npc 0 call
    hideoffnpc forwarded world 0 call
    awake forwarded npc 0 call
    awake forwarded world 0 call
    unloadnpc forwarded npc 0 trusted
    unloadnpc forwarded world 0 trusted
    npcshopitem forwarded npc 0 trusted
    npcshopitem forwarded world 0 trusted
    npcshopadditem forwarded npc 0 trusted
    npcshopadditem forwarded world 0 trusted
    npcshopdelitem forwarded npc 0 trusted
    npcshopdelitem forwarded world 0 trusted
    npcshopupdate forwarded npc 0 trusted
    npcshopupdate forwarded world 0 trusted
    cloakonnpc forwarded npc 0 call
    cloakoffnpc forwarded npc 0 call
    movenpc forwarded npc 0 call
    npctalk forwarded npc 1 call
    specialeffect forwarded npc 2 call
    npcspeed forwarded npc 1 call
    npcwalkto forwarded npc 2 call
    npcstop forwarded npc 0 call
    delwaitingroom forwarded npc 0 call
    waitingroomkick forwarded npc 0 call
    kickwaitingroomall forwarded npc 0 call
    enablewaitingroomevent forwarded npc 0 call
    disablewaitingroomevent forwarded npc 0 call
    enablearena forwarded npc 0 call
    disablearena forwarded npc 0 call
    progressbar_npc forwarded npc 2 call
    setnpcdisplay forwarded npc 0 call
    classchange forwarded npc 1 trusted
    chatmes forwarded npc 1 trusted
    removespecialeffect forwarded npc 2 trusted
    initnpctimer forwarded npc 0 call
    startnpctimer forwarded npc 0 call
    stopnpctimer forwarded npc 0 call
    setnpctimer forwarded npc 1 call
    detachnpctimer forwarded npc 0 call
    getnpctimer answered npc 1 call
    getwaitingroomstate answered npc 1 call
    isnpccloaked answered npc 0 call
    getnpcid answered npc 1 custom
    getvariableofnpc answered npc 1 guest
    callshop answered npc 0 guest
    duplicate_dynamic answered npc 0 guest
    doevent forwarded event 0 guest
    addtimer forwarded event 1 guest
    bindatcmd forwarded event 1 guest
    monster forwarded event 6 guest
    areamonster forwarded event 8 guest
    guardian forwarded event 5 guest
    clone forwarded event 3 guest
    summon forwarded event 3 guest
    bg_monster forwarded event 6 guest
    waitingroom forwarded event 2 guest
    unitwalk forwarded event 3 guest
    unitwalkto forwarded event 2 guest
    mob_setidleevent forwarded event 1 guest
    deltimer local event 0 none
    addtimercount local event 1 none
    requestguildinfo forwarded event 1 guest
    getwaitingroomusers answered npc 0 call
    npcshopattach one_shard npc 0 none
    cloakonnpcself local npc 0 custom
    cloakoffnpcself local npc 0 custom
    instance_npcname answered npc 0 custom
    duplicate answered npc 0 guest
    globalmes forwarded world 0 call
    globalmes forwarded npc 1 none
    announce forwarded world 0 custom
    agitstart forwarded world 0 custom
    agitend forwarded world 0 custom
    agitstart2 forwarded world 0 custom
    agitend2 forwarded world 0 custom
    agitstart3 forwarded world 0 custom
    agitend3 forwarded world 0 custom
    agitcheck answered world 0 custom
    agitcheck2 answered world 0 custom
    agitcheck3 answered world 0 custom
    getusers answered world 0 custom
    day forwarded world 0 call
    night forwarded world 0 call
    setbattleflag forwarded world 0 trusted
    setiteminfo forwarded world 0 trusted
    addmonsterdrop forwarded world 0 trusted
    delmonsterdrop forwarded world 0 trusted
    bindatcmd forwarded world 0 trusted
    unbindatcmd forwarded world 0 trusted
    setitemscript forwarded world 0 trusted
    setcastledata forwarded castle 0 trusted
    getcastledata answered castle 0 custom
    getcastlename local castle 0 none
    flagemblem local guild 0 none
    warpparty forwarded party 3 guarded
    warpparty forwarded map 4 none
    warpguild forwarded guild 3 guarded
    getpartyname answered party 0 call
    getpartymember answered party 0 call
    getpartyleader answered party 0 call
    getguildname answered guild 0 call
    getguildmaster answered guild 0 call
    getguildmasterid answered guild 0 call
    getguildinfo answered guild 0 call
    getguildmember answered guild 0 call
    getgdskilllv answered guild 0 call
    getguildalliance answered guild 0 call
    party_changeoption forwarded party 0 trusted
    party_destroy forwarded party 0 trusted
    party_changeleader forwarded party 0 trusted
    party_addmember forwarded party 0 custom
    instance_check_party answered party 0 custom
    instance_check_guild answered guild 0 custom
    guildchangegm forwarded guild 0 trusted
    is_party_leader local party 0 none
    is_guild_leader local guild 0 none
    attachrid forwarded account 0 custom
    addrid forwarded world 0 custom
    addrid forwarded map 2 none
    isloggedin answered account 0 custom
    rid2name answered account 0 custom
    rid2name answered unit 0 call
    getcharid answered name 1 custom
    strcharinfo answered character 1 custom
    ispartneron answered character 0 custom
    convertpcinfo answered player 0 custom
    warppartner forwarded character 0 custom
    getmapxy answered player 4 call
    getmapxy answered npc 4 call
    message forwarded name 0 call
    specialeffect2 forwarded name 2 call
    sit forwarded name 0 call
    stand forwarded name 0 call
    dispbottom forwarded character 2 call
    warp forwarded character 3 guarded
    warpchar forwarded character 3 guarded
    viewpoint forwarded character 5 call
    announce forwarded character 7 call
    recovery forwarded character 1 trusted
    recovery forwarded map 3 none
    readparam answered player 1 call
    getcharip answered player 0 trusted
    getvar answered character 1 trusted
    set forwarded character 2 trusted
    setr local none 0 none
    checkvending answered name 0 call
    checkchatting answered name 0 call
    checkidle answered name 0 call
    checkidlehom answered name 0 call
    checkidlemer answered name 0 call
    vip_status answered name 1 call
    getgmlevel answered character 0 call
    getgroupid answered character 0 call
    getpartnerid answered character 0 call
    getchildid answered character 0 call
    getmotherid answered character 0 call
    getfatherid answered character 0 call
    getlook answered character 1 call
    getsavepoint answered character 1 call
    checkoption answered character 1 call
    checkoption1 answered character 1 call
    checkoption2 answered character 1 call
    checkcart answered character 0 call
    checkfalcon answered character 0 call
    checkriding answered character 0 call
    checkwug answered character 0 call
    checkmadogear answered character 0 call
    checkdragon answered character 0 call
    ismounting answered character 0 call
    checkquest answered character 2 call
    isbegin_quest answered character 1 call
    eaclass answered character 1 call
    getfame answered character 0 call
    getfamerank answered character 0 call
    skillpointcount answered character 0 call
    has_autoloot answered character 0 call
    isdead answered account 0 call
    getpcblock answered account 0 call
    countitem answered account 1 call
    getequipid answered character 1 trusted
    getequipuniqueid answered character 1 trusted
    getequipname answered character 1 trusted
    getbrokenid answered character 1 trusted
    getequipisequiped answered character 1 trusted
    getequipisenableref answered character 1 trusted
    getequiprefinerycnt answered character 1 trusted
    getequipweaponlv answered character 1 trusted
    getequiparmorlv answered character 1 trusted
    getequippercentrefinery answered character 2 trusted
    getequiprandomoption answered character 3 trusted
    getequiprefinecost answered character 3 trusted
    getequiptradability answered character 1 trusted
    getenchantgrade answered character 1 trusted
    getstatus answered character 2 trusted
    getpetinfo answered character 1 trusted
    gethominfo answered character 1 trusted
    getmercinfo answered character 1 trusted
    geteleminfo answered character 1 trusted
    guild_has_permission answered character 1 trusted
    achievementinfo answered character 2 trusted
    achievementexists answered character 1 trusted
    needed_status_point answered character 2 trusted
    needed_trait_point answered character 2 trusted
    getbaseexp_ratio answered character 2 trusted
    getjobexp_ratio answered character 2 trusted
    get_reputation_points answered character 1 trusted
    permission_check answered character 1 trusted
    countbound answered character 1 trusted
    storagecountitem answered account 1 trusted
    guildstoragecountitem answered account 1 trusted
    cartcountitem answered account 1 trusted
    rentalcountitem answered account 1 trusted
    countitem2 answered account 8 trusted
    storagecountitem2 answered account 8 trusted
    guildstoragecountitem2 answered account 8 trusted
    cartcountitem2 answered account 8 trusted
    rentalcountitem2 answered account 8 trusted
    countitem3 answered account 11 trusted
    rentalcountitem3 answered account 11 trusted
    countitem4 answered account 12 trusted
    rentalcountitem4 answered account 12 trusted
    countspiritball answered player 0 trusted
    getitem forwarded account 2 trusted
    getitembound forwarded account 3 trusted
    getitem2 forwarded account 9 trusted
    getitembound2 forwarded account 10 trusted
    getitem3 forwarded account 12 trusted
    getitembound3 forwarded account 13 trusted
    getitem4 forwarded account 13 trusted
    getitembound4 forwarded account 14 trusted
    rentitem forwarded account 2 trusted
    rentitem2 forwarded account 9 trusted
    rentitem3 forwarded account 12 trusted
    rentitem4 forwarded account 13 trusted
    delitem forwarded account 2 trusted
    storagedelitem forwarded account 2 trusted
    guildstoragedelitem forwarded account 2 trusted
    cartdelitem forwarded account 2 trusted
    delitem2 forwarded account 9 trusted
    storagedelitem2 forwarded account 9 trusted
    guildstoragedelitem2 forwarded account 9 trusted
    cartdelitem2 forwarded account 9 trusted
    delitem3 forwarded account 12 trusted
    delitem4 forwarded account 13 trusted
    changebase forwarded account 1 trusted
    setpcblock forwarded account 2 trusted
    openstorage2 forwarded account 2 trusted
    pcstopfollow forwarded account 0 trusted
    jobchange forwarded character 2 trusted
    setlook forwarded character 2 trusted
    changelook forwarded character 2 trusted
    delitemidx forwarded character 2 trusted
    heal forwarded character 2 trusted
    healap forwarded character 1 trusted
    itemheal forwarded character 2 trusted
    percentheal forwarded character 2 trusted
    repair forwarded character 1 trusted
    repairall forwarded character 0 trusted
    successrefitem forwarded character 2 trusted
    failedrefitem forwarded character 1 trusted
    downrefitem forwarded character 2 trusted
    statusup forwarded character 1 trusted
    statusup2 forwarded character 2 trusted
    traitstatusup forwarded character 1 trusted
    traitstatusup2 forwarded character 2 trusted
    setoption forwarded character 2 trusted
    setcart forwarded character 1 trusted
    setfalcon forwarded character 1 trusted
    setriding forwarded character 1 trusted
    setmadogear forwarded character 2 trusted
    save forwarded character 5 trusted
    save forwarded character 3 trusted
    savepoint forwarded character 5 trusted
    savepoint forwarded character 3 trusted
    guildopenstorage_log forwarded character 0 trusted
    sc_end_class forwarded character 0 trusted
    resetlvl forwarded character 1 trusted
    resetstatus forwarded character 0 trusted
    resetskill forwarded character 0 trusted
    resetfeel forwarded character 0 trusted
    resethate forwarded character 0 trusted
    changesex forwarded character 0 trusted
    changecharsex forwarded character 0 trusted
    divorce forwarded character 0 trusted
    getexp forwarded character 2 trusted
    getexp2 forwarded character 2 trusted
    getinventorylist forwarded character 0 trusted
    getskilllist forwarded character 0 trusted
    clearitem forwarded character 0 trusted
    nude forwarded character 0 trusted
    addhomintimacy forwarded character 1 trusted
    unequip forwarded character 1 trusted
    equip forwarded character 1 trusted
    disguise forwarded character 1 trusted
    undisguise forwarded character 0 trusted
    openmail forwarded character 0 trusted
    openauction forwarded character 0 trusted
    mercenary_delete forwarded character 0 trusted
    kick forwarded character 0 trusted
    makerune forwarded character 1 trusted
    setdragon forwarded character 1 trusted
    setmounting forwarded character 0 trusted
    getrandgroupitem forwarded character 4 trusted
    getgroupitem forwarded character 2 trusted
    consumeitem forwarded character 1 trusted
    delequip forwarded character 1 trusted
    breakequip forwarded character 1 trusted
    setquest forwarded character 1 trusted
    erasequest forwarded character 1 trusted
    completequest forwarded character 1 trusted
    changequest forwarded character 2 trusted
    showevent forwarded character 2 trusted
    questinfo_refresh forwarded character 0 trusted
    party_create forwarded character 1 trusted
    party_delmember forwarded character 0 trusted
    clan_join forwarded character 1 trusted
    clan_leave forwarded character 0 trusted
    bonus_script_clear forwarded character 1 trusted
    mergeitem forwarded character 0 trusted
    mergeitem2 forwarded character 1 trusted
    opendressroom forwarded character 0 trusted
    navigateto forwarded character 6 trusted
    setrandomoption forwarded character 5 trusted
    achievementadd forwarded character 1 trusted
    achievementremove forwarded character 1 trusted
    achievementcomplete forwarded character 1 trusted
    achievementupdate forwarded character 3 trusted
    refineui forwarded character 0 trusted
    open_roulette forwarded character 0 trusted
    camerainfo forwarded character 3 trusted
    openstylist forwarded character 0 trusted
    open_quest_ui forwarded character 1 trusted
    openbank forwarded character 0 trusted
    enchantgradeui forwarded character 0 trusted
    reputationui forwarded character 2 trusted
    set_reputation_points forwarded character 2 trusted
    add_reputation_points forwarded character 2 trusted
    item_reform forwarded character 1 trusted
    item_enchant forwarded character 1 trusted
    addfame forwarded character 1 trusted
    autoloot forwarded character 1 trusted
    opentips forwarded character 1 trusted
    permission_add forwarded character 1 trusted
    permission_remove forwarded character 1 trusted
    vip_time forwarded name 1 trusted
    removespecialeffect2 forwarded name 2 trusted
    addspiritball forwarded player 2 trusted
    delspiritball forwarded player 1 trusted
    ignoretimeout forwarded player 1 trusted
    macro_detector forwarded player 0 trusted
    identifyall forwarded account 1 trusted
    bonus_script forwarded character 5 trusted
    setd forwarded character 2 trusted
    instance_enter forwarded character 3 custom
    marriage forwarded name 0 custom
    attachnpctimer one_shard name 0 none
    adopt one_shard player 0 none
    adopt one_shard player 1 none
    getnameditem answered player 1 custom
    pcfollow forwarded player 0 trusted
    pcfollow one_shard player 1 none
    mail local character 0 none
    emotion forwarded unit 1 call
    showscript forwarded unit 1 call
    unittalk forwarded unit 0 call
    unitexists answered unit 0 call
    getunittype answered unit 0 call
    getunitname answered unit 0 call
    getunittitle answered unit 0 call
    strnpcinfo answered unit 1 call
    sc_start forwarded unit 5 trusted
    sc_start2 forwarded unit 6 trusted
    sc_start4 forwarded unit 8 trusted
    sc_end forwarded unit 1 trusted
    skilleffect forwarded unit 2 trusted
    hateffect forwarded unit 2 trusted
    pcblockmove forwarded unit 0 trusted
    unitblockmove forwarded unit 0 trusted
    pcblockskill forwarded unit 0 trusted
    unitblockskill forwarded unit 0 trusted
    setunittitle forwarded unit 0 trusted
    setunitdata forwarded unit 0 trusted
    unitwalk forwarded unit 0 trusted
    unitkill forwarded unit 0 trusted
    unitwarp forwarded unit 0 trusted
    unitwarp one_shard map 1 none
    unitstopattack forwarded unit 0 trusted
    unitstopwalk forwarded unit 0 trusted
    unitskillusepos forwarded unit 0 trusted
    getscrate answered unit 2 trusted
    has_hateffect answered unit 1 trusted
    getunitdata answered unit 0 trusted
    setunitname forwarded unit 0 trusted
    unitwalkto forwarded unit 0 trusted
    unitattack forwarded unit 0 trusted
    unitskilluseid forwarded unit 0 trusted
    mob_setidleevent forwarded unit 0 trusted
    instance_create answered none 0 custom
    instance_destroy forwarded none 0 custom
    instance_id answered none 0 custom
    instance_warpall forwarded map 0 custom
    instance_announce forwarded none 0 custom
    instance_info local none 0 none
    instance_live_info answered none 0 custom
    instance_list answered none 0 custom
    instance_mapname answered none 0 custom
    instance_check_clan answered none 0 custom
    getinstancevar answered none 0 custom
    setinstancevar forwarded none 0 custom
    getvariableofinstance answered none 0 custom
    bg_create one_shard map 0 none
    bg_create one_shard event 3 none
    bg_create one_shard event 4 none
    waitingroom2bg one_shard map 0 none
    waitingroom2bg one_shard event 3 none
    waitingroom2bg one_shard event 4 none
    waitingroom2bg one_shard npc 5 none
    waitingroom2bg_single one_shard map 1 none
    waitingroom2bg_single one_shard npc 4 none
    bg_join one_shard map 1 none
    bg_join forwarded character 4 custom
    bg_leave forwarded character 0 trusted
    bg_desert forwarded character 0 trusted
    bg_warp one_shard map 1 none
    bg_monster one_shard map 1 none
    bg_getareausers one_shard map 1 none
    bg_updatescore one_shard map 0 none
    bg_reserve one_shard map 0 none
    bg_unbook one_shard map 0 none
    channel_create forwarded character 6 trusted
    channel_create forwarded world 0 trusted
    channel_join forwarded character 1 trusted
    channel_chat forwarded world 0 call
    channel_ban forwarded world 0 trusted
    channel_unban forwarded world 0 trusted
    channel_delete forwarded world 0 trusted
    channel_setopt forwarded world 0 trusted
    channel_setcolor forwarded world 0 trusted
    channel_setpass forwarded world 0 trusted
    channel_setgroup forwarded world 0 trusted
    channel_kick forwarded player 1 trusted
    """

  static let generatedOwnAtCommands: String = """
    mapmove
    warp
    go
    load
    jumpto
    where
    changegm
    changeleader
    who
    who2
    who3
    whogm
    users
    whomap
    whomap2
    whomap3
    follow
    useskill
    clone
    slaveclone
    evilclone
    cloneequip
    clonestat
    duel
    invite
    guildspy
    partyspy
    clanspy
    whereis
    disguise
    guildstorage
    cleargstorage
    accept
    reject
    leave
    join
    set
    limitedsale
    servertime
    time
    mobinfo
    monster
    monstersmall
    monsterbig
    summon
    makeegg
    mobsearch
    showmobs
    jump
    lkami
    localbroadcast
    me
    pvpoff
    pvpon
    gvgoff
    gvgon
    gat
    skillon
    skilloff
    snow
    sakura
    clouds
    clouds2
    fog
    fireworks
    leaves
    clearweather
    cleanmap
    cleanarea
    mutearea
    mapflag
    allowks
    doommap
    raisemap
    addwarp
    effect
    misceffect
    sound
    displayskill
    displayskillcast
    displayskillunit
    help
    commands
    charcommands
    idsearch
    iteminfo
    whodrops
    skillid
    rates
    version
    mapexit
    uptime
    crashtest
    hatch
    petfriendly
    pethungry
    petrename
    pettalk
    homlevel
    homevolution
    hommutate
    makehomun
    homfriendly
    homhungry
    homtalk
    hominfo
    homstats
    homshuffle
    storage
    item
    item2
    itembound
    itembound2
    itemreset
    clearstorage
    clearcart
    refine
    grade
    produce
    zeny
    repairall
    dropall
    stockall
    storeall
    identify
    identifyall
    cash
    points
    storagelist
    cartlist
    itemlist
    delitem
    setcard
    refineui
    enchantgradeui
    roulette
    speed
    hide
    killer
    killable
    adjgroup
    addperm
    rmvperm
    send
    refresh
    displaystatus
    autoloot
    autolootitem
    alootid
    autoloottype
    monsterignore
    fakename
    showexp
    showzeny
    showdelay
    showrate
    noask
    ksprotection
    noks
    fontcolor
    langtype
    camerainfo
    autotrade
    suspend
    afk
    save
    memo
    option
    resetcooltime
    jobchange
    kill
    alive
    resurrect
    heal
    healap
    baselevelup
    blvl
    joblevelup
    jlvl
    statuspoint
    stpoint
    traitpoint
    trpoint
    skillpoint
    skpoint
    str
    agi
    vit
    int
    dex
    luk
    pow
    sta
    wis
    spl
    con
    crt
    stat_all
    allstats
    trait_all
    alltraits
    allskill
    questskill
    lostskill
    spiritball
    soulball
    model
    dye
    hair_style
    hairstyle
    hair_color
    haircolor
    bodystyle
    changelook
    changedress
    costume
    stylist
    size
    undisguise
    font
    title
    aura
    mount_peco
    mount
    mount2
    cart
    jailtime
    exp
    stats
    reset
    resetskill
    resetstat
    feelreset
    hatereset
    setquest
    erasequest
    completequest
    checkquest
    """

  static let generatedNamingAtCommands: String = """
    recall
    kick
    jail
    unjail
    unmute
    nuke
    fullstrip
    jailfor
    mute
    vip
    skilltree
    """
}
