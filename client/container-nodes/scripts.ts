// The files that make a base image into a node.

export const nodeProgram = "/opt/drydock/node"

/**
 * The Dockerfile of a node's image. Packages come first, so that a new build of Drydock does not install them again.
 */
export const dockerfile = (base: string): string => `FROM ${base}
USER root
COPY install.sh /opt/drydock/
RUN sh /opt/drydock/install.sh
COPY runtime /opt/drydock/
COPY package /opt/drydock/
RUN sh /opt/drydock/choose-node.sh
`

export const installScript = String.raw`set -eu
missing=
for need in dockerd:docker.io ip:iproute2 nft:nftables nsenter:util-linux; do
  command -v "$(echo $need | cut -d: -f1)" >/dev/null || missing="$missing $(echo $need | cut -d: -f2)"
done
if [ -n "$missing" ]; then
  command -v apt-get >/dev/null || { echo "The base image has no apt-get, and lacks:$missing"; exit 1; }
  apt-get update
  DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends $missing conntrack rsync procps ca-certificates
  apt-get clean
fi
major=$(dockerd --version | sed 's/^[^0-9]*\([0-9]*\).*/\1/')
[ "$major" -ge 23 ] || { echo "A node needs Docker 23 or later, and the base image has $(dockerd --version)"; exit 1; }
`

/** A script that chooses the image's Node: the copy of the user's if it works, and otherwise the base image's own. */
export const chooseNodeScript = `set -eu
cd /opt/drydock
for library in $(ldd ./copied-node 2>/dev/null | sed -n 's/ => not found//p'); do
  [ ! -f "libraries/$library" ] || cp "libraries/$library" /usr/lib/
done
test='import("./dist/library/sqlite.js").then((sqlite) => new sqlite.SqliteLogStorage("/tmp/test.db").close())'
for node in $(command -v /opt/drydock/copied-node) $(command -v node); do
  "$node" --eval "$test" || continue
  rm -f /tmp/test.db*
  exec ln -s "$node" ${nodeProgram}
done
echo "This image has no Node with SQLite. Name a base image with Node 22.13 or later: --base-image node:24-trixie-slim"
exit 1
`

/**
 * A script for Node that describes files. Its arguments are a container's process ID and paths in that container. Mount
 * points, links and devices are left out.
 */
export const describeFilesScript = String.raw`
const [pid, ...paths] = process.argv.slice(1)
const unescaped = (text = "") => text.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)))
const mounts = fs.readFileSync("/proc/" + pid + "/mounts", "utf8").split("\n").map((line) => unescaped(line.split(" ")[1]))
function describe(path) {
  if (mounts.some((mount) => mount && (path + "/").startsWith(mount + "/"))) return []
  const place = "/proc/" + pid + "/root" + path
  try {
    const stats = fs.lstatSync(place)
    const found = { path, size_bytes: stats.size, modifiedAt: stats.mtimeMs, head: "" }
    if (stats.isDirectory()) return { ...found, entries: fs.readdirSync(place).filter((name) => name[0] !== ".").length }
    if (!stats.isFile()) return []
    const [file, head] = [fs.openSync(place), Buffer.alloc(32)]
    const length = fs.readSync(file, head)
    fs.closeSync(file)
    return { ...found, head: head.toString("latin1", 0, length) }
  } catch (error) {
    if (error.code === "ENOENT") return []
    throw error
  }
}
console.log(JSON.stringify(paths.flatMap(describe)))
`

/** The script that is a node's first process. Its arguments are the nodes' subnet, and then the daemon's arguments. */
export const bootScript = `set -eu
subnet=$1
shift
mount --make-rshared /

# In cgroup v2, a group with processes cannot pass its controllers on. An exec may add a process at any time.
cd /sys/fs/cgroup
if [ -f cgroup.controllers ]; then
  mkdir -p init
  for attempt in $(seq 100); do
    for pid in $(cat cgroup.procs); do echo "$pid" 2>/dev/null >init/cgroup.procs || true; done
    sed 's/[^ ][^ ]*/+&/g' cgroup.controllers 2>/dev/null >cgroup.subtree_control && break
    sleep 0.1
  done
fi
cd /

# Engines before Docker 28 let the neighbours of their host reach any container.
nft -f - <<END
table inet drydock-node {
  chain strangers {
    type filter hook prerouting priority -150
    iifname eth0 ip saddr != $subnet ct state new drop
  }
}
END

# The nodes share a bridge, so only what leaves it has to fit the engine's MTU.
if mtu=$(printenv OUTER_MTU); then
  ip route change $(ip route show default) mtu "$mtu"
  nft -f - <<END
table inet drydock-node {
  chain outwards {
    type filter hook forward priority -150
    oifname eth0 ip daddr != $subnet tcp flags syn tcp option maxseg size set rt mtu
  }
}
END
fi
NO_PROXY=$(printenv NO_PROXY || echo localhost),$subnet
export NO_PROXY no_proxy="$NO_PROXY"

dockerd --host unix:///var/run/docker.sock --log-level warn &
engine=$!
while [ ! -S /var/run/docker.sock ]; do
  kill -0 $engine
  sleep 0.1
done
# The socket is there long before the engine answers. As under systemd, the daemon starts after that.
${nodeProgram} --eval 'http.get({ socketPath: "/var/run/docker.sock", path: "/_ping" }, () => process.exit()).on("error", () => {})'

set +e
shut_down() {
  kill -30 $daemon # SIGPWR
  wait $daemon
  kill $engine
  wait $engine
  exit 0
}
trap shut_down TERM

# The daemon is restarted as by systemd, unless it cannot start at all.
while kill -0 $engine; do
  ${nodeProgram} /opt/drydock/dist/cli/main.js daemon "$@" &
  daemon=$!
  wait $daemon
  case $? in 1 | 125) break ;; esac
  sleep 1
done
exit 1
`
