import { type Case, environment, seconds, serviceCase } from "../case.ts"

const commandLine = "tr '\\0' '|' < /proc/1/cmdline"
const status = (pattern: string): string => `grep -E '^(${pattern}):' /proc/1/status`

/** The first of these files that exists: cgroup v2 and v1 have different names. */
const cgroup = (v2: string, v1: string): string =>
  `cat /sys/fs/cgroup/${v2} /sys/fs/cgroup/${v1} 2>/dev/null | head -n1 | cut -d' ' -f1`

const base64 = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64")

const forbidMkdir = {
  defaultAction: "SCMP_ACT_ALLOW",
  syscalls: [{ names: ["mkdir", "mkdirat"], action: "SCMP_ACT_ERRNO" }],
}

/** The main process: its command, identity, privileges and limits. */
export const processCases: ReadonlyArray<Case> = [
  serviceCase("plain", {
    probes: {
      command: commandLine,
      environment,
      hostname: "hostname; cat /etc/hostname",
      identity: "id; readlink /proc/1/cwd",
      privileges: status("Cap...|NoNewPrivs|Seccomp"),
      streams: "for n in 0 1 2; do readlink /proc/1/fd/$n | cut -d: -f1; done",
      "mount points": "cut -d' ' -f2 /proc/mounts | grep -v -E '^/(proc|sys)/' | sort",
      interfaces: "ls /sys/class/net | grep -E '^(eth|lo|ingress)'",
    },
  }),
  serviceCase("process", {
    container: {
      Command: ["sh", "-c"],
      Args: ["sleep 1d; true", "two words", ""],
      Hostname: "box.example",
      Env: ["A=1", "EMPTY=", "UNSET", "B=x=y", "A=2", "PATH=/bin", "TEXT=é ✓"],
      Dir: "/made/here",
      User: "1000:2000",
      Groups: ["3000", "4000"],
      Labels: { role: "probe" },
      TTY: true,
      OpenStdin: true,
      Isolation: "default",
      Hosts: ["10.9.9.9 first second", "fd00::9 six", "lonely"],
    },
    task: { Runtime: "container", ForceUpdate: 1, LogDriver: { Name: "json-file", Options: { "max-size": "1m" } } },
    probes: {
      command: commandLine,
      environment,
      hostname: "hostname; cat /etc/hostname",
      identity: `${status("Uid|Gid|Groups")}; readlink /proc/1/cwd; stat -c '%u %g %a' /made/here`,
      streams: "for n in 0 1 2; do readlink /proc/1/fd/$n; done",
      hosts: "grep -E 'first|second|six|lonely' /etc/hosts",
    },
  }),
  serviceCase("entrypoint", {
    container: { Image: "nginx:alpine", Command: ["sleep", "1d"], Args: [], Init: true, ReadOnly: true },
    probes: { command: commandLine, "root is read-only": "touch /file" },
  }),
  serviceCase("privileges", {
    on: "worker1",
    container: {
      CapabilityAdd: ["CAP_NET_ADMIN", "sys_time"],
      CapabilityDrop: ["CAP_CHOWN"],
      Sysctls: { "net.core.somaxconn": "777", "kernel.shmmni": "1234" },
      Privileges: {
        NoNewPrivileges: true,
        Seccomp: { Mode: "custom", Profile: base64(forbidMkdir) },
        AppArmor: { Mode: "disabled" },
        SELinuxContext: { Disable: true },
      },
    },
    probes: {
      privileges: status("Cap...|NoNewPrivs|Seccomp"),
      seccomp: "mkdir /folder",
      sysctls: "sysctl net.core.somaxconn kernel.shmmni",
    },
  }),
  serviceCase("unconfined", {
    on: "worker1",
    container: {
      CapabilityDrop: ["ALL"],
      Privileges: {
        Seccomp: { Mode: "unconfined" },
        SELinuxContext: { User: "system_u", Role: "system_r", Type: "container_t", Level: "s0:c1,c2" },
      },
    },
    probes: { privileges: status("Cap...|NoNewPrivs") },
  }),
  serviceCase("limits", {
    on: "worker1",
    container: { Ulimits: [{ Name: "nofile", Soft: 100, Hard: 200 }], OomScoreAdj: 300 },
    task: {
      Resources: {
        Limits: { NanoCPUs: 5e8, MemoryBytes: 64 << 20, Pids: 50 },
        Reservations: {
          NanoCPUs: 1e8,
          MemoryBytes: 16 << 20,
          GenericResources: [
            { DiscreteResourceSpec: { Kind: "ssd", Value: 2 } },
            { DiscreteResourceSpec: { Kind: "gpu", Value: 1 } },
          ],
        },
        SwapBytes: 0,
        MemorySwappiness: 10,
      },
    },
    probes: {
      memory: cgroup("memory.max", "memory/memory.limit_in_bytes"),
      cpu: cgroup("cpu.max", "cpu/cpu.cfs_quota_us"),
      pids: cgroup("pids.max", "pids/pids.max"),
      "open files": "grep 'open files' /proc/1/limits | tr -s ' '",
      "OOM score": "cat /proc/1/oom_score_adj",
      "generic resources": `${environment} | grep RESOURCE`,
    },
  }),
  serviceCase("named-resource", {
    task: { Resources: { Reservations: { GenericResources: [{ NamedResourceSpec: { Kind: "gpu", Value: "g1" } }] } } },
  }),
  serviceCase("health", {
    container: {
      Healthcheck: {
        Test: ["CMD-SHELL", "echo $MODE $PWD > /checked"],
        Interval: seconds(60),
        Timeout: seconds(60),
        StartPeriod: seconds(300),
        StartInterval: seconds(0.2),
        Retries: 2,
      },
      Env: ["MODE=test"],
      Dir: "/bin",
    },
    probes: { "ran before the task counted as running": "cat /checked" },
  }),
  serviceCase("unhealthy", {
    container: { Healthcheck: { Test: ["CMD", "false"], Interval: seconds(0.2), Retries: 1 } },
  }),
  serviceCase("exits", { container: { Args: ["sh", "-c", "exit 3"] } }),
  serviceCase("unknown-user", { container: { User: "nobody-here" } }),
  serviceCase("hyperv", { container: { Isolation: "hyperv" } }),
  serviceCase("credentials-file", { container: { Privileges: { CredentialSpec: { File: "spec.json" } } } }),
  serviceCase("credentials-registry", { container: { Privileges: { CredentialSpec: { Registry: "spec" } } } }),
  serviceCase("credentials-config", {
    container: {
      Privileges: { CredentialSpec: { Config: "colour" } },
      Configs: [{ ConfigID: "colour", ConfigName: "colour", Runtime: {} }],
    },
  }),
]
