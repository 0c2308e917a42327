// What `drydock machine` changes on a host. Each step can be repeated.
import { CliError } from "../errors.ts"
import { type Facts, readOptions } from "./facts.ts"
import { fieldOf, type Server } from "./server.ts"

const uploaded = "/var/cache/drydock.deb"

/**
 * A piece of a script that defines install_packages. Without NEEDRESTART_SUSPEND, Ubuntu restarts other services after
 * an installation.
 */
const apt = `
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
install_packages() {
  if [ -n "$(ls /var/lib/dpkg/updates)" ]; then dpkg --force-confold --configure -a; fi
  apt-get install -qq --no-remove --no-install-recommends \\
    -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold "$@"
}`

/** Copies the package to the host, and returns its version. Throws CliError unless it suits the host. */
export async function uploadPackage(server: Server, facts: Facts, content: Buffer): Promise<string> {
  const script = `
    cat >${uploaded}
    dpkg-deb --fsys-tarfile ${uploaded} >/dev/null
    dpkg-deb --show --showformat 'name=\${Package}\\nversion=\${Version}\\narchitecture=\${Architecture}\\n' ${uploaded}
    if dpkg --compare-versions "$(dpkg-deb --field ${uploaded} Version)" lt "$1"; then echo older=yes; fi`
  const output = await server.run("copy the package", script, [facts.version], content)
  const field = (name: string): string => fieldOf(output, name)

  if (field("name") !== "drydock") throw new CliError(`the package is ${field("name")}, not drydock`)
  if (field("architecture") !== facts.architecture)
    throw new CliError(`${server.name} needs a package for ${facts.architecture}, not for ${field("architecture")}`)
  if (field("older"))
    throw new CliError(
      `${server.name} has Drydock ${facts.version}, and the package is ${field("version")}. See "Downgrade" in the manual's guides/upgrading.md`,
    )
  return field("version")
}

export async function discardPackage(server: Server): Promise<void> {
  await server.run("remove the package's file", `rm -f ${uploaded}`)
}

export async function installRequirements(server: Server, { hasDocker, hasDockerCommand }: Facts): Promise<void> {
  // Newer distributions have the docker command in a package of its own, docker-cli.
  const script = `${apt}
    apt-get update -qq || echo "Using the package lists that the host has"
    is_offered() { apt-cache show "$1" 2>/dev/null | grep -q ^Version; }
    if ${!hasDocker}; then
      set -- "$@" docker.io ca-certificates
      if grep -qs Y /sys/module/apparmor/parameters/enabled; then set -- "$@" apparmor; fi
    elif ${!hasDockerCommand} && ! is_offered docker-cli; then
      echo "The host has dockerd but no docker command, and no package docker-cli. Install the command that belongs to its engine."
      exit 1
    fi
    if ${!hasDocker || !hasDockerCommand}; then
      for name in docker-cli docker-buildx; do
        if is_offered "$name"; then set -- "$@" "$name"; fi
      done
    fi
    install_packages --no-upgrade "$@"
    systemctl start docker`
  await server.change("install packages", script, ["iproute2", "nftables", "conntrack", "rsync"])
}

/**
 * Installs the uploaded package. With `restarts`, this restarts the daemon if the package has not, which the host's
 * policy-rc.d may forbid. The caller has then checked the releases of all nodes, so the package's preinst does not.
 */
export async function installPackage(server: Server, { restarts }: { readonly restarts: boolean }): Promise<void> {
  const script = `${apt}
    invocation() { systemctl show --property InvocationID drydock; }
    before=$(invocation)
    if ${restarts}; then export DRYDOCK_RELEASES_CHECKED=1; fi
    install_packages --reinstall ${uploaded}
    rm ${uploaded}
    if ${restarts} && [ "$(invocation)" = "$before" ]; then systemctl restart drydock; fi`
  await server.change("install Drydock", script)
}

/** Sets options (NAME=VALUE), checks the host, and starts the daemon. Returns the check's warnings. */
export async function startDaemon(
  server: Server,
  options: ReadonlyArray<string>,
  address: string,
): Promise<ReadonlyArray<string>> {
  const script = `
    address=$1; shift
    systemctl stop drydock
    for option; do sed -i -e "\\$a $option" -e "/^\${option%%=*}=/d" /etc/default/drydock; done
    ${readOptions}
    drydock daemon --check --advertise-addr "$address"
    systemctl enable --quiet --now drydock || { journalctl --unit drydock --lines 10; exit 1; }`
  return (await server.change("start the daemon", script, [address, ...options])).match(/^warning .*\n.*/gm) ?? []
}

export async function grantSocket(server: Server): Promise<void> {
  await server.change("change the user's groups", 'groupadd --system --force docker; gpasswd --add "$1" docker', [
    server.user,
  ])
}

/**
 * Copies a manager's data directory while its daemon is stopped. Shipped layers can be
 * large, and never change, so they are linked or copied afterwards: a node that stays away for long loses its tasks.
 */
export async function saveData(server: Server, version: string): Promise<void> {
  const script = `${readOptions}
    copy=$data.before-$1
    ls "$data/manager.db" >/dev/null
    rm -rf "$copy.partial"
    mkdir -m 700 "$copy.partial"
    trap 'rm -rf "$copy.partial"; systemctl start drydock' EXIT
    systemctl stop drydock
    find "$data" -mindepth 1 -maxdepth 1 ! -name shipped -exec cp -a -t "$copy.partial" {} +
    if [ -d "$data/shipped" ] && ! cp -al "$data/shipped/." "$copy.partial/shipped" 2>/dev/null; then
      systemctl start drydock
      cp -a "$data/shipped/." "$copy.partial/shipped"
    fi
    systemctl start drydock
    sync --file-system "$copy.partial"
    rm -rf "$copy"
    mv "$copy.partial" "$copy"`
  await server.change("save the manager's data", script, [version])
}
