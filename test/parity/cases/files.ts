import { type Case, config, hostFolder, secret, serviceCase } from "../case.ts"

/** Type and flags of a tmpfs. Which flags the kernel adds by itself depends on its version. */
const tmpfs = (path: string): string =>
  `grep ' ${path} ' /proc/mounts | cut -d' ' -f3,4 | tr ', ' '\\n\\n' | grep -x -E 'tmpfs|r[ow]|no(exec|suid|dev)|size=.*' | xargs`

/** Whether mounts are writable. Their other flags are those of the host's file system. */
const access = (pattern: string): string => `grep -E ' ${pattern}' /proc/mounts | cut -d' ' -f2,4 | cut -d, -f1 | sort`

const owners = (paths: string): string => `stat -c '%n %u %g %a' ${paths}`

const goSetuid = 1 << 23

/** Secrets, configs and mounts. */
export const fileCases: ReadonlyArray<Case> = [
  serviceCase("secrets", {
    on: "worker1",
    container: {
      Command: ["/start.sh"],
      Args: [],
      Secrets: [
        secret("password", "password"),
        secret("key", "/etc/app/key", { UID: "7", GID: "8", Mode: 0o400 }),
        secret("binary", "deep/binary", { Mode: 0o4755 }),
        secret("script", "script", { Mode: goSetuid | 0o555 }),
      ],
      Configs: [
        config("start", "/start.sh", { Mode: 0o555 }),
        config("colour", "colour", { UID: "9", GID: "10", Mode: 0o640 }),
      ],
    },
    probes: {
      contents: "cat /run/secrets/password /colour; od -An -tx1 /run/secrets/deep/binary",
      "owners and modes": owners(
        "/run/secrets /run/secrets/* /run/secrets/deep/* /etc/app /etc/app/key /start.sh /colour",
      ),
      "flags of a secret": tmpfs("/run/secrets/password"),
      "flags of a config": tmpfs("/start.sh"),
      "execute a secret": "/run/secrets/script",
      write: "echo x > /colour; touch /run/secrets/new && rm /run/secrets/new && echo the folder is writable",
    },
  }),
  serviceCase("same-secret-twice", {
    container: { Secrets: [secret("password", "a", { Mode: 0o400 }), secret("password", "b", { UID: "5" })] },
    probes: { "owners and modes": owners("/run/secrets/*") },
  }),
  serviceCase("secret-over-mount", {
    container: {
      Secrets: [secret("password", "/data/password"), secret("script", "/taken")],
      Configs: [config("colour", "/file")],
      Mounts: [
        { Type: "tmpfs", Target: "/data" },
        { Type: "bind", Source: `${hostFolder}/note`, Target: "/file" },
      ],
    },
    probes: { contents: "cat /data/password /file" },
  }),
  serviceCase("secret-and-config-at-one-path", {
    container: { Secrets: [secret("password", "/file")], Configs: [config("colour", "/file")] },
    probes: { contents: "cat /file" },
  }),
  serviceCase("secret-owner-by-name", { container: { Secrets: [secret("password", "a", { UID: "www" })] } }),
  serviceCase("mounts", {
    container: {
      Mounts: [
        { Type: "bind", Source: hostFolder, Target: "/m/bind", Consistency: "cached" },
        {
          Type: "bind",
          Source: hostFolder,
          Target: "/m/flat",
          ReadOnly: true,
          BindOptions: { Propagation: "rprivate", NonRecursive: true },
        },
        {
          Type: "bind",
          Source: hostFolder,
          Target: "/m/read-only",
          ReadOnly: true,
          BindOptions: { ReadOnlyNonRecursive: true, ReadOnlyForceRecursive: true },
        },
        { Type: "volume", Target: "/m/anonymous", ImageOptions: { Subpath: "x" }, ClusterOptions: {} },
        { Type: "volume", Source: "copied", Target: "/bin", ReadOnly: true, VolumeOptions: { Labels: { a: "b" } } },
        { Type: "volume", Source: "empty", Target: "/etc", VolumeOptions: { NoCopy: true } },
        {
          Type: "volume",
          Source: "slot-{{.Task.Slot}}",
          Target: "/m/{{.Service.Name}}",
          VolumeOptions: {
            DriverConfig: { Name: "local", Options: { type: "tmpfs", device: "tmpfs", o: "size={{.Task.Slot}}m" } },
          },
        },
        {
          Type: "volume",
          Source: "part",
          Target: "/m/part",
          VolumeOptions: {
            Subpath: "inner",
            DriverConfig: { Name: "local", Options: { type: "none", device: hostFolder, o: "bind" } },
          },
        },
        { Type: "tmpfs", Target: "/m/tmpfs" },
        { Type: "tmpfs", Target: "/m/sized", TmpfsOptions: { SizeBytes: 2 << 20, Mode: 0o750, Options: [["exec"]] } },
      ],
    },
    probes: {
      access: access("/(m/|bin )"),
      contents: "ls /m/bind /m/part /m/anonymous /etc; ls /bin/busybox",
      "default tmpfs": `${tmpfs("/m/tmpfs")}; ${owners("/m/tmpfs")}`,
      "tmpfs with options": `${tmpfs("/m/sized")}; ${owners("/m/sized")}`,
      "templates in driver options": tmpfs("/m/mounts"),
    },
  }),
  serviceCase("missing-source", {
    container: {
      Mounts: [
        { Type: "bind", Source: `${hostFolder}/missing`, Target: "/data", BindOptions: { CreateMountpoint: true } },
      ],
    },
  }),
  serviceCase("relative-target", { container: { Mounts: [{ Type: "volume", Source: "data", Target: "data" }] } }),
  serviceCase("missing-driver", {
    container: {
      Mounts: [{ Type: "volume", Source: "far", Target: "/data", VolumeOptions: { DriverConfig: { Name: "nosuch" } } }],
    },
  }),
]
