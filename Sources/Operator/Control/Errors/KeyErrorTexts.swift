/// Keys, pastes and certificates.
extension ErrorCode {
  static let keyErrors: [ErrorCode] = [
    .requestDamaged, .welcomeDamaged, .welcomeForAnother, .otherNetworkHere, .passphraseWrong, .passphraseUnfit,
    .networkExists, .noIdentity, .noNetwork, .noOperatorKey, .fileMode, .fileKind, .fileDamaged, .cannotWrite,
    .cannotRead, .hostUnknown, .confirmationMissing, .confirmationWrong, .badName, .wrongOperator, .badOption,
    .actionGoesOn, .unknownTopic, .timeOut, .labFailed,
  ]

  package static let requestDamaged = ErrorCode(
    "M040", "invalid request line", "invalid request line: {reason}", help: "mesh-ctl init --help",
    exit: .badInput,
    """
    Chat programs can truncate, wrap or alter long lines. Run `mesh-ctl init` again to print the same request line, \
    and copy it in one piece.
    """)

  package static let welcomeDamaged = ErrorCode(
    "M041", "invalid welcome line", "invalid welcome line: {reason}", help: "mesh-ctl accept --help",
    exit: .badInput,
    """
    Copy the whole line that `mesh-ctl admit` printed. Nothing was written. The operator can admit the same request \
    line again.
    """)

  package static let welcomeForAnother = ErrorCode(
    "M042", "welcome for another machine", "this welcome line is for {theirs}, not for this host ({ours})",
    help: "mesh-ctl init --help", exit: .badInput,
    """
    A welcome line is encrypted for the host that made the request. It was pasted on the wrong machine, or this \
    host's keys were replaced after the request.
    """)

  package static let otherNetworkHere = ErrorCode(
    "M043", "already in another mesh", "this data directory belongs to the mesh `{ours}`, the line to `{theirs}`",
    help: "mesh-ctl accept --help", exit: .refused,
    """
    A data directory belongs to one mesh. To be in two, give the second one its own directory with --dir (and \
    its own request line). Nothing was changed.
    """)

  package static let passphraseWrong = ErrorCode(
    "M044", "wrong passphrase", "the passphrase does not open {file}", help: "mesh-ctl explain M044",
    exit: .notPermitted,
    """
    The operator key is encrypted with a passphrase (Argon2id), which cannot be recovered. Without it, the game goes \
    on, but you cannot deploy, invite hosts or renew volunteers' certificates.
    """)

  package static let passphraseUnfit = ErrorCode(
    "M045", "invalid passphrase", "the passphrase {reason}", help: "mesh-ctl explain M045", exit: .usage,
    """
    A passphrase has 8 to 1,024 bytes. In scripts, put it on the first line of a file with mode 0600 and pass \
    --passphrase-file.
    """)

  package static let networkExists = ErrorCode(
    "M046", "keys already exist", "{directory} already holds the keys of {what}",
    help: "mesh-ctl network create --help",
    exit: .refused,
    """
    Keys are never overwritten. Use another --dir, or move the old folder away if you no longer need it.
    """)

  package static let noIdentity = ErrorCode(
    "M047", "no identity here", "{directory} holds no host keys",
    help: "mesh-ctl join --help  # on the first host: mesh-ctl setup --help", exit: .failed,
    """
    A host has keys of its own. `mesh-ctl setup` makes them on the first host, and `mesh-ctl join` on the others. \
    In a manual set-up, `mesh-ctl network create NAME` and `mesh-ctl init --name NAME` make them.
    """)

  package static let noNetwork = ErrorCode(
    "M048", "not in a mesh", "this host has not joined a mesh yet (no welcome in {directory})",
    help: "mesh-ctl join --help  # on the first host: mesh-ctl setup --help",
    exit: .failed,
    """
    Run `mesh-ctl setup` on the first host, and `mesh-ctl join INVITATION` on the others. In a manual set-up, \
    send the line from `mesh-ctl init` to the operator, who runs `mesh-ctl admit`. Pass the resulting welcome line \
    to `mesh-ctl accept` here.
    """)

  package static let noOperatorKey = ErrorCode(
    "M049", "no operator key here", "{directory} holds no operator key", help: "mesh-ctl explain M049",
    exit: .notPermitted,
    """
    This command needs the operator key. Every class 0 host gets it from the others within seconds, unless you have \
    withdrawn it. Then pass your copy with --operator-key FILE. A backup has the key as the file `operator-key`.
    """)

  package static let fileMode = ErrorCode(
    "M050", "unsafe file permissions", "{file} {reason}", help: "{fix}", exit: .notPermitted,
    """
    A secret file must belong to the current user or root, have mode 0600, and be in a folder that other users \
    cannot write to. A passphrase file may also belong to the user who has run `sudo`.
    """)

  package static let fileKind = ErrorCode(
    "M051", "not a regular file", "{file} is {kind}, not a regular file", help: "ls -l {file}", exit: .notPermitted,
    """
    Key files must be regular files. Symbolic links, pipes and devices are rejected, because their content could \
    change after the permission check.
    """)

  package static let fileDamaged = ErrorCode(
    "M052", "file damaged", "{file} is damaged: {reason}", help: "ls -l {file}", exit: .badInput,
    """
    The mesh writes files atomically, so this one was changed externally or comes from another release. Restore it \
    from a backup. A host that has lost its keys can join again, with an empty node folder and a new invitation.
    """)

  package static let cannotWrite = ErrorCode(
    "M053", "cannot write", "cannot write {file}: {reason}", help: "mesh-ctl doctor disk", exit: .cannotWrite,
    severity: .unhealthy,
    """
    The existing file is unchanged. Check the folder's owner, permissions and free space.
    """)

  package static let cannotRead = ErrorCode(
    "M054", "cannot read", "cannot read {file}: {reason}", help: "ls -l {file}", exit: .failed,
    """
    The file is missing, or this user may not read it. Files of a node belong to the user that runs it.
    """)

  package static let hostUnknown = ErrorCode(
    "M055", "unknown host", "no host is called `{name}`", help: "mesh-ctl members", exit: .failed,
    """
    Give the name in the host's certificate or its id (16 hexadecimal digits). Use the id if two hosts share a name.
    """)

  package static let confirmationMissing = ErrorCode(
    "M056", "confirmation missing", "this command needs an answer, but cannot ask for it: {flag}",
    help: "mesh-ctl {command} --help", exit: .usage,
    """
    This command asks for confirmation or a passphrase on a terminal. In a script, pass the flag shown in the message.
    """)

  package static let confirmationWrong = ErrorCode(
    "M057", "not confirmed", "nothing was done: the answer was not `{expected}`", help: "mesh-ctl members",
    exit: .refused,
    """
    The name is typed to be sure that the right host is meant. Nothing was changed.
    """)

  package static let badName = ErrorCode(
    "M058", "invalid name", "`{name}` cannot be a name: {reason}", help: "mesh-ctl init --help", exit: .usage,
    """
    Names of hosts and meshes have 1 to 31 characters from a-z, 0-9 and `-`.
    """)

  package static let wrongOperator = ErrorCode(
    "M059", "another operator", "the key in {file} is not the operator key of the mesh `{network}`",
    help: "mesh-ctl explain M059", exit: .badInput,
    """
    The file opened, but it holds the key of another mesh's operator. What it signs would be refused by \
    every host here.
    """)

  package static let badOption = ErrorCode(
    "M060", "invalid option", "{option}: {reason}", help: "mesh-ctl {command} --help", exit: .usage,
    """
    The option's value is invalid. The message lists the allowed values, and `--help` has an example.
    """)

  package static let actionGoesOn = ErrorCode(
    "M061", "still running", "{action} did not finish within {time} and is still running", help: "mesh-ctl status",
    exit: .timedOut,
    """
    The command stopped waiting, but the action continues. Check its result with the command shown.
    """)

  package static let unknownTopic = ErrorCode(
    "M063", "nothing to explain", "there is no error code or setting called `{topic}`", help: "mesh-ctl explain M001",
    exit: .usage,
    """
    `explain` knows error codes (M001, C020) and settings by their full name (network.listen). docs/reference/errors.md \
    lists all codes.
    """)

  package static let timeOut = ErrorCode(
    "M064", "timed out", "timed out after {time} waiting for: {what}", help: "mesh-ctl status", exit: .timedOut,
    """
    The command stopped waiting. The condition may still be met later.
    """)

  package static let labFailed = ErrorCode(
    "M065", "the lab failed", "the lab failed: {reason}", help: "mesh-ctl lab run --once",
    """
    The demo mesh did not start or converge in time. The message names the node and its last output. On a busy \
    machine, try again.
    """)
}
