import type { HostSetup } from "./setup.ts"

const settings = [
  "rp_filter=1",
  "log_martians=1",
  "accept_redirects=0",
  "secure_redirects=0",
  "send_redirects=0",
  "accept_source_route=0",
]

/** What the CIS benchmarks demand of a host's network, but for forwarding, which every engine needs. */
export const strictSysctls: HostSetup = {
  name: "strict-sysctls",
  boot: async ({ sh }) => {
    const all = ["all", "default"].flatMap((scope) => settings.map((one) => `net.ipv4.conf.${scope}.${one}`))
    await sh(`sysctl -qw ${all.join(" ")} net.ipv4.tcp_syncookies=1`)
  },
}
