// @ts-check
// The first lines of a command. Node takes `--env-file` for its own even after the script's name, unless `--` comes first.

/** BusyBox's env cannot pass an argument on, so a shell does. To Node, its line is a string and a comment. */
export const unixLauncher = `#!/usr/bin/env sh\n":" //; exec node -- "$0" "$@"\n`

/** npm writes drydock.cmd from the first line, and Windows has no sh. */
export const windowsLauncher = "#!/usr/bin/env -S node --\n"
