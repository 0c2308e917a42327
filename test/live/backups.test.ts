import { execFileSync } from "node:child_process"
import { mkdtempSync, readdirSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { removeWithMounts } from "../../testbed/clean-up.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn } from "../../testbed/volumes/database.ts"

/** Appends each number to a file in every mount, in this order. */
const counter =
  "for n in $(seq 100000); do for f in /first/n /second/n /folder/n /disk/n /file; do echo $n >>$f; done; sleep 0.01; done"

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("backup and restore", () => {
  let fleet: Fleet
  let folder: string
  const engine = () => fleet.engines[1] ?? expect.unreachable("there is no worker")
  const drydock = (line: string, ...more: ReadonlyArray<string>) =>
    drydockOn(fleet.cluster.nodes[0] ?? expect.unreachable("there is no manager"), ...line.split(" "), ...more)
  const shell = (script: string) => execFileSync("bash", ["-ec", script], { cwd: folder, encoding: "utf8" }).trim()
  const inTask = async (script: string) =>
    engine().docker("exec", await engine().docker("ps", "-qf", "name=app"), "sh", "-c", script)

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "drydock-backups-"))
    shell(
      "mkdir -p uploads disk small; mount -t tmpfs -o size=8m tmpfs disk; mount -t tmpfs -o size=2m tmpfs small; touch file",
    )
    fleet = await startFleet({ managers: 1, workers: 1 })
    await importRealImage(engine(), "nginx")
    const binds = { uploads: "folder", disk: "disk", file: "file" }
    const mounts = [
      "src=first,dst=/first",
      "src=second,dst=/second",
      ...Object.entries(binds).map(([from, to]) => `type=bind,src=${folder}/${from},dst=/${to}`),
    ]
    const flags =
      "--name app --no-resolve-image --stop-signal KILL --constraint node.role==worker --label drydock.volume./second=per-node"
    await drydock(`service create --quiet ${flags} --mount ${mounts.join(" --mount ")} real/nginx sh -c`, counter)
    await inTask(
      "for d in /first /second /folder /disk; do echo saved >$d/mark; chown 70:71 $d; chmod 750 $d; done; echo saved >>/file",
    )
  })
  afterAll(async () => {
    await fleet?.end()
    removeWithMounts(folder)
  })

  it("saves all mounts of a task as they are at one instant, in archives that tar reads", async () => {
    await drydock(`backup --no-encrypt ${folder}/saved`)
    const lasts = [
      "first.tar ./n",
      "second@*.tar ./n",
      "*uploads@*.tar ./n",
      "*disk@*.tar ./n",
      "*file@*.tar ./file",
    ].map((member) => Number(shell(`tar -xOf saved/${member} | grep -v saved | tail -n 1`)))
    expect(Math.min(...lasts)).toBeGreaterThan(0)
    expect(Math.max(...lasts) - Math.min(...lasts)).toBeLessThanOrEqual(1)
    expect((await drydock("service ps --quiet app")).trim().split("\n")).toHaveLength(1)
  })

  it("refuses to replace data that a standalone container writes to", async () => {
    await engine().docker(
      "run",
      "-d",
      "--name=other",
      "--network=none",
      `-v${folder}/uploads:/u`,
      "real/nginx",
      "sleep",
      "600",
    )
    onTestFinished(async () => void (await engine().docker("rm", "-f", "other")))
    await inTask(
      "for d in /first /second /folder /disk; do echo later >$d/mark; chown 0:0 $d; done; echo later >>/file",
    )
    await expect(drydock(`restore --replace ${folder}/saved`)).rejects.toThrow("the container other writes to it")
    expect(await inTask("cat /*/mark")).toBe("later\nlater\nlater\nlater")
    expect(await engine().docker("volume", "ls", "--quiet")).toBe("first\nsecond")
  })

  it("replaces the contents of volumes, folders, mount points and files, and sets the earlier ones aside", async () => {
    const inodes = shell("stat -c %i uploads disk file")
    await expect(drydock(`restore ${folder}/saved`)).rejects.toThrow("add --replace")
    await drydock(`restore --replace ${folder}/saved`)

    expect(await inTask("cat /*/mark; grep '[a-z]' /file")).toBe("saved\nsaved\nsaved\nsaved\nsaved")
    expect(await inTask("stat -c '%u %g %a' /first /second /folder /disk | uniq")).toBe("70 71 750")
    expect(shell("stat -c %i uploads disk file")).toBe(inodes)
    const volumes = `${engine().folder}/*/volumes/*.aside-*/_data/mark`
    expect(shell(`grep -h later uploads.aside-*/mark disk/.aside-*/mark file.aside-* ${volumes} | wc -l`)).toBe("5")
  })

  it("fails for a host folder that has gone from under its task", async () => {
    shell("mv uploads renamed")
    onTestFinished(() => void shell("mv renamed uploads"))
    await expect(drydock("backup --dry-run unused")).rejects.toThrow(/uploads of worker1: worker1 does not have it/)
  })

  it("fails for a volume that is still bound to another folder than its service names", async () => {
    shell("mkdir former present")
    await engine().docker("volume", "create", "-otype=none", "-oo=bind", `-odevice=${folder}/former`, "bound")
    const mount = (device: string) =>
      `src=bound,dst=/bound,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=${folder}/${device}`
    const flags = "--quiet --name bound --no-resolve-image --stop-signal KILL --constraint node.role==worker"
    await drydock(`service create ${flags} --mount ${mount("present")} real/nginx sleep 600`)
    onTestFinished(async () => void (await drydock("service rm bound")))
    await expect(drydock("backup --dry-run unused")).rejects.toThrow("volume bound was created with other options")

    await drydock(`service update --quiet --mount-add ${mount("former")} bound`)
    expect(await drydock("backup --dry-run unused")).toMatch(/^save .*former/m)
  })

  it("fails before it fills the disk of its folder", async () => {
    await inTask("head -c 3000000 /dev/urandom >/folder/film")
    await expect(drydock(`backup --no-encrypt ${folder}/small/saved`)).rejects.toThrow(
      /it needs .*drydock.backup.\/folder=skip/s,
    )
    expect(readdirSync(join(folder, "small/saved"))).toEqual(["manifest.json", "swarm.backup"])
  })
})
