import { CliError } from "../errors.ts"
import { fieldOf, type Server } from "./server.ts"

/** What a host has before anything is changed. */
export interface Facts {
  readonly system: string
  /** The architecture as Debian names it, such as amd64. */
  readonly architecture: string
  readonly hasDocker: boolean
  /** Whether the docker command is installed. In Debian 13, it is not in the engine's package. */
  readonly hasDockerCommand: boolean
  readonly isInDockerSwarm: boolean
  /** The version of Drydock's Debian package. Empty unless that is completely installed. */
  readonly version: string
  readonly isRunning: boolean
  /** Whether the host has the identity of a node on its disk. */
  readonly isNode: boolean
  readonly mayUseSocket: boolean
  readonly dataDir: string
  /** The versions for which a copy of the data directory exists, made just before that version was installed. */
  readonly copies: ReadonlyArray<string>
}

/**
 * Turns an EnvironmentFile into `export` commands, by systemd's rules: a value needs no quotes, and nothing in it is
 * expanded. A shell that read the file itself would run the second word of such a value.
 */
export const environmentAsExports = String.raw`
function add(c) { value = value (c == "\047" ? "\047\\\047\047" : c) }
quote == "" && !goesOn {
  if (!match($0, /^[ \t]*[A-Za-z_][A-Za-z0-9_]*[ \t]*=/)) next
  name = substr($0, 1, RLENGTH - 1); gsub(/[ \t]/, "", name)
  $0 = substr($0, RLENGTH + 1); value = ""; blanks = ""; isBare = 0
}
{
  goesOn = 0
  for (i = 1; i <= length($0); i++) {
    c = substr($0, i, 1)
    if (c == quote) quote = ""
    else if (c == "\\" && quote != "\047") {
      c = substr($0, ++i, 1)
      if (c == "") goesOn = 1
      else if (quote != "" && !index("\"\\$\140", c)) add("\\")
      value = value blanks; blanks = ""; add(c); isBare = quote == ""
    }
    else if (quote != "") add(c)
    else if (c ~ /[ \t\r]/) blanks = isBare ? blanks c : ""
    else if (!isBare && (c == "\047" || c == "\"")) quote = c
    else { value = value blanks; blanks = ""; add(c); isBare = 1 }
  }
  if (quote != "" && !goesOn) add("\n")
  else if (!goesOn) print "export " name "=\047" value "\047"
}`

/** A piece of a script that exports the daemon's options, and sets $data to its data directory. */
export const readOptions = `
if [ -f /etc/default/drydock ]; then eval "$(awk '${environmentAsExports}' /etc/default/drydock)"; fi
data=$(realpath -m "\${DRYDOCK_DATA_DIR:-/var/lib/drydock}")`

const script = `
if [ -f /etc/os-release ]; then . /etc/os-release; fi
echo "system=\${PRETTY_NAME:-$(uname)}"
case $ID in debian | ubuntu) ;; *) exit 0 ;; esac
[ -d /run/systemd/system ] || exit 0
flock /run/drydock-machine.lock true
${readOptions}
set +e
echo "architecture=$(dpkg --print-architecture)"
echo "dockerd=$(command -v dockerd)"
echo "docker=$(command -v docker)"
echo "swarm=$(docker -H unix:///var/run/docker.sock info --format '{{.Swarm.LocalNodeState}}')"
echo "swarmFile=$(ls /var/lib/docker/swarm/docker-state.json)"
echo "snap=$(ls /snap/bin/docker)"
dpkg-query --show --showformat '\${db:Status-Status}=\${Version}\\n' drydock
echo "program=$(command -v drydock)"
echo "daemon=$(systemctl is-active drydock)"
echo "identity=$(ls "$data/node.json")"
echo "data=$data"
echo copies=$(ls -d "$data".before-* | sed 's/.*before-//')
echo "groups=$(id -Gn "$1")"`

/** Reads the facts of a host. Throws CliError for a host that the Debian package does not support. */
export async function readFacts(server: Server): Promise<Facts> {
  const output = await server.run("check the host", script, [server.user])
  const field = (name: string): string => fieldOf(output, name)
  const unsupported = (reason: string): CliError =>
    new CliError(`${server.name} ${reason}. To set it up by hand, see "Install" in the manual's guides/daemon.md`)

  if (!field("architecture"))
    throw unsupported(`runs ${field("system")}, and this command needs Debian or Ubuntu with systemd`)
  if (field("snap")) throw unsupported("has Docker as a snap, which cannot see the daemon's mounts")
  if (!/^((\/usr)?\/bin\/drydock)?$/.test(field("program")))
    throw unsupported(`has ${field("program")}, which is not from the Debian package`)

  return {
    system: field("system"),
    architecture: field("architecture"),
    hasDocker: field("dockerd") !== "",
    hasDockerCommand: field("docker") !== "",
    isInDockerSwarm: field("swarm") ? field("swarm") !== "inactive" : field("swarmFile") !== "",
    version: field("installed"),
    isRunning: field("daemon") === "active",
    dataDir: field("data"),
    copies: field("copies").split(" "),
    isNode: field("identity") !== "",
    mayUseSocket: server.user === "root" || field("groups").split(" ").includes("docker"),
  }
}
