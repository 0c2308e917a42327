import { capabilityName } from "../../../../core/go/capabilities.ts"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"

/** All capabilities, in the kernel's order. */
export const capabilityNames: ReadonlyArray<string> = (
  "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN " +
  "NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME " +
  "SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ " +
  "PERFMON BPF CHECKPOINT_RESTORE"
)
  .split(" ")
  .map((name) => `CAP_${name}`)

/** The capabilities that root has in a container by default. */
const ordinary = capabilityNames.filter((name) =>
  /_(CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|SETGID|SETUID|SETPCAP|NET_BIND_SERVICE|NET_RAW|SYS_CHROOT|MKNOD|AUDIT_WRITE|SETFCAP)$/.test(
    name,
  ),
)

export const isCapability = (name: string): boolean => name === "ALL" || capabilityNames.includes(name)

/** The capabilities of root's processes in a container. Source: moby daemon/pkg/oci/caps TweakCapabilities. */
export function capabilitiesOf({ CapabilityAdd = [], CapabilityDrop = [] }: ContainerSpec): ReadonlySet<string> {
  if (CapabilityAdd.length + CapabilityDrop.length === 0) return ordinarySet
  const [add, drop] = [CapabilityAdd.map(capabilityName), CapabilityDrop.map(capabilityName)]
  if (add.includes("ALL")) return new Set(capabilityNames.filter((name) => !drop.includes(name)))
  const kept = drop.includes("ALL") ? [] : ordinary.filter((name) => !drop.includes(name))
  return new Set([...kept, ...add])
}

const ordinarySet: ReadonlySet<string> = new Set(ordinary)

/** Whether a user has a capability, such as "CAP_CHOWN". If none are given, a container's default ones apply. */
export const isCapable = (
  {
    uid,
    capabilities = ordinarySet,
  }: { readonly uid: number; readonly capabilities?: ReadonlySet<string> | undefined },
  name: string,
): boolean => uid === 0 && capabilities.has(name)

/** A user's capabilities as /proc shows them: "00000000a80425fb". */
export const capabilityMask = (user: Parameters<typeof isCapable>[0]): string =>
  capabilityNames
    .reduce((sum, name, bit) => sum + (isCapable(user, name) ? 2 ** bit : 0), 0)
    .toString(16)
    .padStart(16, "0")
