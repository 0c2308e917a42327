import { execFileSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest"
import { DockerVolumes } from "../../nodes/daemon/copier/docker-volumes.ts"
import type { VolumeCommand } from "../../nodes/engine/volumes.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn, startDatabase } from "../../testbed/volumes/database.ts"

const slowly = { every_ms: 250 }

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("volume export and import", () => {
  let fleet: Fleet
  let folder: string
  const node = (n: number) => fleet.cluster.nodes[n] ?? expect.unreachable(`there is no node ${n}`)
  const engine = (n: number) => fleet.engines[n] ?? expect.unreachable(`there is no engine ${n}`)
  const drydock = (line: string, ...more: ReadonlyArray<string>) => drydockOn(node(0), ...line.split(" "), ...more)
  const shell = (script: string, cwd = folder) => execFileSync("bash", ["-ec", script], { cwd, encoding: "latin1" })
  const dataOf = (n: number, volume: string) =>
    engine(n).docker("volume", "inspect", "--format={{.Mountpoint}}", volume)

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "drydock-archives-"))
    fleet = await startFleet({ managers: 1, workers: 1 })
  })
  afterAll(async () => {
    await fleet?.end()
    rmSync(folder, { recursive: true })
  })

  it("keep owners, modes, times, links, holes, attributes and odd names", async () => {
    shell(`mkdir tree; cd tree; echo text >a; ln a hard; ln -s /etc soft; mkfifo fifo; truncate -s 1G sparse; touch $'\\xff\\n' é
      mkdir -m 2750 inner; head -c 3M /dev/urandom >big; chown -hR 70:71 .; chmod 4755 a; chmod 700 .
      python3 -c 'import os; os.setxattr("a", "user.note", b"kept")'
      tar -cf ../tree.tar --format=posix --sparse --xattrs .`)
    await drydock(`volume import --node manager1 -i ${folder}/tree.tar tree`)
    await drydock(`volume export -o ${folder}/out.tar tree`)
    await drydock(`volume import --node worker1 -i ${folder}/out.tar tree`)

    const listing = `find . -printf '%p %y %m %U %G %T@ %n %l\\n' | sort; du sparse; cksum a big
      python3 -c 'import os; print(os.getxattr("a", "user.note"))'`
    expect(shell(listing, await dataOf(1, "tree"))).toBe(shell(listing, join(folder, "tree")))
  })

  it("leave nothing of an archive that is cut, damaged or leads outside", async () => {
    const archive = readFileSync(join(folder, "out.tar"))
    writeFileSync(join(folder, "cut.tar"), archive.subarray(0, 2 ** 20))
    writeFileSync(join(folder, "damaged.tar"), archive.fill(0, 2 ** 20, 2 ** 20 + 16))
    shell("cd tree; tar -cPf ../outside.tar ../cut.tar")
    // All of this tar arrives before gzip's checksum, which is missing.
    shell("gzip <tree.tar | head -c -8 >gzip.tar")
    shell("gzip -k tree.tar; cat tree.tar.gz tree.tar.gz >two.tar")
    shell("head -c 512 /dev/zero | cat tree.tar.gz - tree.tar.gz >padded.tar")
    for (const name of ["gzip", "two", "padded", "cut", "damaged", "outside"])
      await expect(drydock(`volume import -i ${folder}/${name}.tar tree`)).rejects.toThrow("nothing was imported")
    expect(await engine(1).docker("volume", "ls", "--quiet")).toBe("tree")
    await eventually(
      "the files are deleted",
      () => shell("find . -path '*drydock-incoming*' -name big || true", engine(1).folder) === "",
      slowly,
    )
  })

  it("keep the root's owner, and let nobody else write to folders that an archive does not list", async () => {
    shell("mkdir -p unlisted/folder; touch unlisted/folder/file; tar -cf unlisted.tar -C unlisted folder/file")
    await drydock(`volume import --node manager1 -i ${folder}/tree.tar unlisted`)
    await drydock(`volume import -i ${folder}/unlisted.tar unlisted`)
    expect(shell("stat -c '%u %a' . folder", await dataOf(0, "unlisted"))).toBe("70 700\n0 755\n")
  })

  it("remove the unpacked files of an import that cannot be installed", async () => {
    await engine(0).docker("volume", "create", "--opt=type=tmpfs", "--opt=device=tmpfs", "memory")
    await expect(drydock(`volume import --node manager1 -i ${folder}/tree.tar memory`)).rejects.toThrow(
      "was not replaced",
    )
    const left = () => engine(0).docker("volume", "ls", "--quiet", "--filter=name=memory")
    await eventually("they are gone", async () => (await left()) === "memory", slowly)
  })

  it("bring Postgres back with every row from before the export, which does not restart it", async () => {
    const { audit, sql, end } = await startDatabase(fleet, node(0), 2_000)
    onTestFinished(end)
    await audit()
    const before = (await sql("select id from ledger")).split("\n")
    await drydock(`volume export -o ${folder}/data.tar data`)
    expect(await audit()).toMatchObject({ lost: 0 })
    expect((await drydock("service ps --quiet db")).trim().split("\n")).toHaveLength(1)
    end()

    await sql("drop table ledger")
    expect(await drydock(`volume import -i ${folder}/data.tar data`)).toContain("data.aside-")
    const after = await eventually("Postgres responds", () => sql("select id from ledger"), slowly)
    expect(after.split("\n")).toEqual(expect.arrayContaining(before))
    expect(await sql("select (select sum(n) from accounts) - (select count(*) from ledger)")).toBe("0")
    await drydock("service rm db")
  })

  const state = () => engine(1).docker("ps", "--filter=volume=tree", "--format={{.State}}")

  it.each([
    ["with rsync", process.env.PATH],
    ["without rsync", ""],
  ])("make a rollback's copy of a volume and of a host folder only once, and discard it, %s", async (_, path) => {
    const { socketPath, docker } = engine(0)
    const streams = { invite: () => {}, open: () => expect.unreachable("a copy leaves its node") }
    const volumes = new DockerVolumes({ address: { socketPath }, dataDir: folder, streams, warn: expect.unreachable })
    onTestFinished(() => volumes.close())
    const execute = (command: VolumeCommand) => {
      vi.stubEnv("PATH", path)
      return new Promise((resolve) => volumes.execute(command, resolve)).finally(() => vi.unstubAllEnvs())
    }
    shell("mkdir -p hosted driven/part; tar -cf empty.tar hosted")
    const image = await docker("import", join(folder, "empty.tar"))
    const create = (...flags: ReadonlyArray<string>) => docker("create", "--pull=never", ...flags, image, "true")
    await docker("volume", "create", "-otype=none", "-oo=bind", `-odevice=${folder}/driven`, "driven")
    const part = "--mount=src=driven,dst=/part,volume-subpath=part"
    const containerId = await create("-vout:/out", `-v${folder}/hosted:/hosted`, part)
    const job = { name: "copy", id: "task" }

    // What a daemon leaves if it dies while the engine copies.
    await create("--name=copy.writer", "-vcopy:/copy")
    shell("echo half >dump", await dataOf(0, "copy"))

    for (const [source, mount] of [
      [await dataOf(0, "out"), { target: "/out", volume: "out" }],
      [join(folder, "hosted"), { target: "/hosted" }],
      // The job mounts a part of it, and may mount others.
      [join(folder, "driven"), { target: "/part", volume: "driven" }],
    ] as const) {
      for (const text of ["before", "after"]) {
        shell(`echo ${text} >dump; chown 70 dump`, source)
        expect(await execute({ op: "copy-aside", ...job, containerId, ...mount })).toMatchObject({ type: "copied" })
      }
      expect(shell("cat dump; stat -c %u dump", await dataOf(0, "copy"))).toBe("before\n70\n")

      volumes.execute({ op: "retain", transfers: [job], watches: false }, () => {})
      expect(await execute({ op: "discard", ...job })).toMatchObject({ type: "removed" })
      await expect(dataOf(0, "copy")).rejects.toThrow(/no such volume/i)
    }

    // A failure leaves nothing that a retry could take for the copy.
    expect(await execute({ op: "copy-aside", ...job, containerId, target: "/absent" })).toMatchObject({
      type: "failed",
    })
    await expect(dataOf(0, "copy")).rejects.toThrow(/no such volume/i)
    expect(await docker("ps", "--all", "--quiet", "--filter=name=copy")).toBe("")
  })

  it("hold one instant of two files that a container keeps writing to", async () => {
    shell("rm sparse", await dataOf(1, "tree"))
    const count = "for n in $(seq 100000); do echo >>/v/1st; echo >>/v/last; usleep 2000; done"
    await drydock(
      "service create --detach --no-resolve-image --name count --mount src=tree,dst=/v real/postgres sh -c",
      count,
    )
    await eventually("it runs", async () => (await state()) === "running", slowly)
    await drydock(`volume export -o ${folder}/count.tar tree`)
    const [first = 0, last = 0] = ["1st", "last"].map((name) => shell(`tar -xOf count.tar ./${name}`).length)
    expect([0, 1]).toContain(first - last)

    await expect(drydock(`volume export --max-pause 1ms -o ${folder}/count.tar tree`)).rejects.toThrow(
      "changes too fast",
    )
    expect(await state()).toBe("running")
  })

  it("unpause a container after its daemon was killed during the pause", async () => {
    const exporting = drydock(`volume export -o ${folder}/count.tar tree`).catch(String)
    const paused = join(dirname(node(1).databasePath), "paused")
    await eventually("the pause begins", () => readdirSync(paused).length > 0, { every_ms: 1 })
    await node(1).end("SIGKILL")
    expect(await exporting).toContain("worker1")
    node(1).start()
    await eventually("it runs", async () => readdirSync(paused).length === 0 && (await state()) === "running", slowly)
  })
})
