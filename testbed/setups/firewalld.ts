import { shellWord } from "../../core/shell-word.ts"
import type { HostSetup, TestHost } from "./setup.ts"

/** What tools/firewalld.sh has unpacked. */
const unpacked = "/opt/drydock-testbed/firewalld"

/** Its configuration and its bus, which are not to be this machine's. */
const folderOf = ({ machine }: Pick<TestHost, "machine">): string => `/tmp/drydock-firewalld-${machine.namespace}`

/** The variables with which a program finds `firewall-cmd`, and the firewalld of this host. */
const environment = (host: Pick<TestHost, "machine">): Readonly<Record<string, string>> => ({
  DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${folderOf(host)}/bus`,
  PATH: `${unpacked}/bin:${process.env.PATH}`,
})

/** The same as arguments of `env`. */
export const firewalldVariables = (host: Pick<TestHost, "machine">): ReadonlyArray<string> =>
  Object.entries(environment(host)).map((variable) => variable.join("="))

const busConfiguration = `<busconfig><listen>unix:tmpdir=/tmp</listen><policy context="default">
  <allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>`

/** The firewall of Fedora and RHEL, open for other nodes. It also sees bridged packets, as with br_netfilter. */
export const firewalld: HostSetup = {
  name: "firewalld",
  programs: [`${unpacked}/bin/firewalld`],
  environment,
  boot: async (host) => {
    const folder = folderOf(host)
    await host.sh(`set -e
      export ${firewalldVariables(host).map(shellWord).join(" ")}
      mkdir -p ${folder}
      cp -a ${unpacked}/root/etc/firewalld ${folder}/etc
      echo '${busConfiguration}' >${folder}/bus.conf
      dbus-daemon --config-file ${folder}/bus.conf --address "$DBUS_SYSTEM_BUS_ADDRESS" --fork --print-pid >${folder}/pids
      unshare --mount sh -c 'mount -t tmpfs run /run && exec "$@"' sh firewalld --nofork --nopid --log-target console \\
        --system-config ${folder}/etc --default-config ${unpacked}/root/usr/lib/firewalld >${folder}/log 2>&1 &
      echo $! >>${folder}/pids
      for _ in $(seq 200); do firewall-cmd -q --state && break; sleep 0.5; done
      firewall-cmd --permanent --add-port 2377/tcp --add-port 4789/udp
      firewall-cmd --reload
      sysctl -qw net.bridge.bridge-nf-call-iptables=1`)
  },
  remove: async (host) => {
    await host.sh(`kill -9 $(cat ${folderOf(host)}/pids); rm -rf ${folderOf(host)}`)
  },
}
