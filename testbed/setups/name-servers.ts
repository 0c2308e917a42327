import type { HostSetup, TestHost } from "./setup.ts"

/** A name server on port 53 of an address; it knows every name, or says nothing. `within`: a command that runs it elsewhere. */
const start = async (
  { sh }: TestHost,
  address: string,
  { isSilent = false, within = "" }: { readonly isSilent?: boolean; readonly within?: string } = {},
): Promise<void> => {
  await sh(`
    ${within} ${process.execPath} -e '${server}' ${address} ${isSilent ? "silent" : ""} >/dev/null 2>&1 &
    for i in $(seq 600); do ${within} ss -Hlnt "src = ${address}:53" | grep -q . && exit; sleep 0.1; done
    echo "no name server listens on ${address}" >&2; exit 1`)
}

/** Ends the name servers in the host's network namespace. */
const remove = async ({ sh }: TestHost): Promise<void> => {
  await sh("ss -Hlnup 'sport = :53' | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u | xargs -r kill")
}

/** Every name has one address, 192.0.2.53. */
const server = `
  const [, address, silent] = process.argv
  const record = Buffer.from("c00c00010001000000050004c0000235", "hex")
  const answer = (query) => {
    let end = 12
    while (query[end] !== 0) end += query[end] + 1
    const records = query.readUInt16BE(end + 1) === 1 ? [record] : []
    const counts = Buffer.of(0x81, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0)
    return Buffer.concat([query.subarray(0, 2), counts, query.subarray(12, end + 5), ...records])
  }
  const udp = require("node:dgram").createSocket("udp4")
  udp.on("message", (query, from) => silent || udp.send(answer(query), from.port, from.address)).bind(53, address)
  require("node:net").createServer((client) => client.on("error", () => client.destroy()).on("data", (data) => {
    if (silent) return
    const reply = answer(data.subarray(2))
    client.write(Buffer.concat([Buffer.of(reply.length >> 8, reply.length & 255), reply]))
  })).listen(53, address)`

/** A name server for the host's neighbours, as dnsmasq, Pi-hole or BIND are: it has port 53 of all addresses. */
export const ownDns: HostSetup = {
  name: "own-dns",
  programs: ["ss"],
  boot: async (host) => {
    await start(host, "0.0.0.0")
  },
  remove,
}

const [dead, alive] = ["198.18.53.1", "198.18.53.2"]
const placeOf = ({ machine }: TestHost): string => `${machine.namespace}dns`

/** The first of the host's two name servers, which are on another machine, answers nobody any more. */
export const deadNameServer: HostSetup = {
  name: "dead-name-server",
  programs: ["ss"],
  daemonFlags: ["--dns", dead, "--dns", alive],
  boot: async (host) => {
    const place = placeOf(host)
    await host.sh(`set -e
      ip netns add ${place}
      ip link add servers type veth peer name eth0 netns ${place}
      ip address add 198.18.53.254/24 dev servers
      ip link set servers up
      for address in ${dead} ${alive}; do ip -n ${place} address add $address/24 dev eth0; done
      ip -n ${place} link set eth0 up`)
    for (const address of [dead, alive])
      await start(host, address, { isSilent: address === dead, within: `ip netns exec ${place}` })
  },
  remove: async (host) => {
    await host.sh(`ip netns pids ${placeOf(host)} | xargs -r kill; ip netns del ${placeOf(host)}`)
  },
}
