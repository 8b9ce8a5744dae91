/// What the search for rAthena's starts knows of other commands.
enum ShellCommands {
  /// They stand in front of a command.
  static let keywords: Set<String> = ["if", "then", "elif", "else", "while", "until", "do", "!", "{"]
  static let declarations: Set<String> = ["export", "local", "readonly", "declare", "typeset"]
  static let shells: Set<String> = ["sh", "bash", "dash", "ksh", "zsh"]
  /// They run their arguments as another user.
  static let userSwitches: Set<String> = ["su", "sudo", "runuser", "doas"]
  /// They run their arguments.
  static let launchers: Set<String> = shells.union(userSwitches).union([
    "chronic", "chrt", "daemon", "daemonize", "dtach", "env", "eval", "exec", "flock", "gdb", "ionice", "nice", "nohup",
    "run-one", "screen", "setpriv", "setsid", "start-stop-daemon", "stdbuf", "systemd-cat", "systemd-run", "taskset",
    "time", "timeout", "tmux", "valgrind",
  ])
  /// With these, a launcher is told its folder.
  static let folderOptions: Set<String> = ["-C", "-c", "-D", "-d", "--chdir", "--working-directory"]
  /// They only prepare a start, or decide on it.
  static let helpers: Set<String> = [
    ":", "[", "[[", "}", "break", "case", "clear", "continue", "date", "done", "echo", "esac", "exit", "false", "fi",
    "grep", "pgrep", "pidof", "popd", "printf", "ps", "return", "set", "sleep", "test", "true", "ulimit", "umask",
    "wait",
  ]
  /// They take a program's file without running it.
  static let fileTools: Set<String> = [
    "7z", "borg", "cat", "chgrp", "chmod", "chown", "cmp", "cp", "diff", "du", "file", "find", "fuser", "git", "gzip",
    "install", "killall", "ldd", "ln", "logger", "ls", "lsof", "make", "md5sum", "mv", "pkill", "rclone", "restic",
    "rm",
    "rsync", "scp", "setcap", "sha256sum", "stat", "strip", "tar", "touch", "xz", "zip",
  ]
}
