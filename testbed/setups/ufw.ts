import type { HostSetup, TestHost } from "./setup.ts"

/** Its configuration, which is not to be this machine's. */
const folderOf = ({ machine }: TestHost): string => `/tmp/drydock-ufw-${machine.namespace}`

/** Debian's and Ubuntu's firewall as it is when somebody enables it, open for other nodes: what comes or passes without a rule is dropped. */
export const ufw: HostSetup = {
  name: "ufw",
  programs: ["ufw", "iptables"],
  boot: async (host) => {
    const folder = folderOf(host)
    await host.sh(`
      mkdir -p ${folder}/etc/default ${folder}/lib ${folder}/usr/share
      cp -a /etc/default/ufw ${folder}/etc/default
      cp -a /etc/ufw ${folder}/etc
      cp -a /lib/ufw ${folder}/lib
      cp -a /usr/share/ufw ${folder}/usr/share
      for command in "allow 2377/tcp" "allow 4789/udp" "--force enable"; do
        ufw --rootdir=${folder} --datadir=${folder} $command
      done`)
  },
  remove: async (host) => {
    await host.sh(`rm -rf ${folderOf(host)}`)
  },
}
