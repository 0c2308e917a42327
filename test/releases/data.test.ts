import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { brotliDecompressSync } from "node:zlib"
import { describe, expect, it } from "vitest"
import { contextFile } from "../../client/connection/context.ts"
import { chooseEndpoint } from "../../client/connection/endpoint.ts"
import { serversIn } from "../../client/servers/metadata.ts"
import { returnWait_ms } from "../../core/model/node.ts"
import { Random } from "../../core/random.ts"
import { DiskFiles } from "../../nodes/daemon/copier/disk-files.ts"
import { readMark } from "../../nodes/daemon/copier/marks.ts"
import { digestOf, hasContent, readManifest } from "../../nodes/engine/project-files/manifest.ts"
import { asideFolder, versionOf } from "../../nodes/engine/project-files/set-aside.ts"
import { EngineFile } from "../../sim/docker/daemon/engine-file.ts"
import { SimulatedEngine } from "../../sim/docker/engine/simulated-engine.ts"
import { Checkout, sleeper } from "../client/deploy/project.ts"
import { fail, unpacked } from "./stored-cluster.ts"

/** With the names that each has given to the volumes of project paths. */
const releases = [
  {
    release: "0.6.0",
    day: "2026-12-30",
    themes: "themes-3c3e2c_b6f8d0a2",
    site: "blog_site-db9ffc_4af3a6ae",
    conf: "blog_app-conf-ab898b_93f86603",
  },
  {
    release: "0.7.0",
    day: "2027-01-01",
    themes: "themes-3c3e2c_1a824c94",
    site: "blog_site-db9ffc_6b3cea62",
    conf: "blog_app-conf-ab898b_7fc8ea9d",
  },
  {
    release: "0.8.0",
    day: "2027-01-02",
    themes: "themes-3c3e2c_fbae60b7",
    site: "blog_site-db9ffc_200cba05",
    conf: "blog_app-conf-ab898b_ef86de7d",
  },
  {
    release: "0.10.0",
    day: "2027-01-03",
    home: "manager3",
    themes: "themes-3c3e2c_8cccdf1a",
    site: "blog_site-db9ffc_6fea95a4",
    conf: "blog_app-conf-ab898b_3b8cb4c2",
  },
  {
    release: "0.11.0",
    day: "2027-01-05",
    themes: "themes-3c3e2c_ceb8c732",
    site: "blog_site-db9ffc_4d8f46d8",
    conf: "blog_app-conf-ab898b_c7c726f7",
  },
]

describe.each([
  ...releases.map((release) => ({ ...release, home: release.home ?? "manager1" })),
  { release: "0.9.0", day: "2027-01-02", themes: "themes-3c3e2c_80136b0e", home: "manager2" },
  { release: "0.12.0", day: "2027-01-05", themes: "themes-3c3e2c_c8b43735", home: "manager1" },
  { release: "0.13.0", day: "2027-01-05", themes: "themes-3c3e2c_b8459a96", home: "manager1" },
  { release: "0.14.0", day: "2027-01-09", themes: "themes-3c3e2c_5201a657", home: "manager1" },
  { release: "0.15.0", day: "2027-01-10", themes: "themes-3c3e2c_1b3c5c97", home: "manager1" },
])("the data of $release:", ({ release, day, themes, home }) => {
  const kept = (name: string): string => join(process.cwd(), "test/releases", release, name)

  it("its nodes' volumes have what their containers wrote", async () => {
    const folder = await unpacked(release, "cluster")
    function read(host: string, volume: string, name: string): string | undefined {
      const restored = new EngineFile(join(folder, host, "engine.json"), fail).load() ?? expect.unreachable()
      const engine = new SimulatedEngine({ random: new Random(host), now: Date.parse(day), restored })
      const entry = engine.volumeFiles(volume).entries.get(name)
      return entry?.type === "file" ? entry.data.trim() : undefined
    }
    for (const volume of ["data-c2bbd0", themes, "app.1_scratch-ad8614"])
      expect(read(home, `notes_${volume}`, "mark")).toBe("written")
    expect(read(home, `notes_${themes}`, "base")).toBe("theme two")
    expect(read(home, "notes_uploads-1e7611", "first")).toBe("seeded")
    expect(read("worker1", "shop_db-data", "mark")).toBe("kept")
  })

  it("its docker context has its servers, and the addresses of both managers", async () => {
    const env = { DOCKER_CONFIG: await unpacked(release, "context"), DOCKER_CONTEXT: "drydock" }
    const servers = serversIn(JSON.parse(readFileSync(contextFile(env, "drydock"), "utf8")))
    expect(servers.map(({ name, role }) => `${name} ${role}`)).toEqual([
      "host1 manager",
      "host2 manager",
      "host3 worker",
    ])
    expect(chooseEndpoint("", env)).toEqual({
      host: "ssh://root@host1.invalid/run/drydock.sock",
      others: ["ssh://admin@host2.invalid:2222/run/drydock.sock"],
    })
  })

  it("its backup has the layers of its project's earlier release", async () => {
    const other = new Checkout({ seed: "other", workers: 0 })
    other.write("passphrase", "drydock test passphrase")
    await other.run("swarm", "leave", "--force")
    const restored = await other.run("swarm", "restore", "--passphrase-file", "passphrase", kept("cluster.backup"))
    expect(restored).toMatchObject({ code: 0 })
    other.cluster.run(returnWait_ms + 90_000)
    const { cluster } = other
    const page = () =>
      cluster.exec(cluster.running("notes_site")[0], "cat /usr/share/nginx/html/index.html").stdout.trim()
    expect(page()).toBe("page two")
    expect(await other.run("stack", "rollback", "--detach", "notes")).toMatchObject({ code: 0 })
    other.cluster.run(60_000)
    expect(page()).toBe("page one")
  })
})

describe.each(releases)("the data of $release:", ({ release, site, conf }) => {
  it("the copies of a project's paths that it kept on a real engine have their manifests and marks", async () => {
    const folder = join(await unpacked(release, "paths"), "volumes")
    const files = new DiskFiles(folder)
    expect(readManifest(files, site)).toMatchObject({ written: "upload", owners: [{ uid: 1000, isWriter: true }] })
    expect(readManifest(files, conf).isFile).toBe(true)
    for (const [volume, name] of [
      [site, "index.html"],
      [conf, "file"],
    ] as const) {
      const { entries, services, image } = readManifest(files, volume)
      expect(hasContent(files, `${volume}/_data/${name}`, entries.get(name))).toBe(true)
      expect([...services]).toEqual([["blog_web", image]])
    }
    for (const volume of [site, "blog_web.1_scratch-ad8614"])
      expect(readMark(join(folder, volume, "_data"))).toMatchObject({ generation: 1, revision: 1 })
  })

  it("a volume that it exported from a real engine is imported with its links and owners", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.save({ db: { ...sleeper, volumes: ["data:/data"] } }, { volumes: { data: {} } })
    await shop.deploys()
    writeFileSync(
      join(shop.folder, "data.tar"),
      brotliDecompressSync(readFileSync(`test/releases/${release}/volume-export.tar.br`)),
    )
    expect(await shop.run("volume", "import", "-i", "data.tar", "shop_data")).toMatchObject({ code: 0 })
    shop.cluster.run(30_000)
    const found = shop.shell("db", "cd /data; cat mark hard soft; readlink soft; stat -c %u private/*1.txt")
    expect(found.split("\n")).toEqual(["kept", "kept", "kept", "mark", "999"])
  })
})

it("a file that 0.7.0 has set aside lies where a rollback to its release looks", async () => {
  const folder = join(await unpacked("0.7.0", "paths"), "volumes")
  const site = "blog_site-db9ffc_6b3cea62"
  const manifest = readManifest(new DiskFiles(folder), site)
  expect(manifest).toMatchObject({ places: ["upload", "index.html"], bases: [], renewedAt: 1798681013000 })

  const firstImage =
    "drydock.invalid/blog/files-site-db9ffc:e3806342ded08be82544402ffd62ea436dc8e5714f570e59b321e650cc72927b"
  const firstPage = { ...(manifest.entries.get("index.html") ?? expect.unreachable()), digest: digestOf("one\n") }
  const aside = join(folder, asideFolder(site, firstImage, versionOf(firstPage)))
  expect(readFileSync(join(aside, "index.html"), "utf8")).toBe("edited\n")
})
