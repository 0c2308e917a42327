import { execFileSync } from "node:child_process"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import fs from "node:fs"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { large_bytes } from "../../../../nodes/daemon/copier/blocks.ts"
import { Channel } from "../../../../nodes/daemon/copier/channel.ts"
import { IncomingFolder } from "../../../../nodes/daemon/copier/incoming.ts"
import { incomingRoot, install, proveRename } from "../../../../nodes/daemon/copier/install.ts"
import { readMark, writeMark } from "../../../../nodes/daemon/copier/marks.ts"
import { copyError } from "../../../../nodes/daemon/copier/programs.ts"
import { Receiver } from "../../../../nodes/daemon/copier/receiver.ts"
import { Sender } from "../../../../nodes/daemon/copier/sender.ts"
import { digestOfStamps, listTree } from "../../../../nodes/daemon/copier/tree.ts"

const root = fs.mkdtempSync(join(tmpdir(), "drydock-copier-"))
fs.mkdirSync(join(root, "volumes"))
const missing = copyError(root)
fs.rmSync(root, { recursive: true })
if (missing !== undefined && process.env.CI === "true") throw new Error(missing)

const source = join(root, "source")
const target = join(root, "target")
const data = join(target, "copy", "data")
const sockets: Array<Socket> = []

const shell = (cwd: string, script: string) => execFileSync("sh", ["-ec", script], { cwd, encoding: "latin1" })

/** Names, kinds, owners, modes, links, times and contents. */
const facts = (folder: string) =>
  shell(
    folder,
    "find . -printf '%p %y %U:%G %m %l %T@' ! -type d -printf ' %n' , -printf '\\n' | sort; find . -type f -exec md5sum {} + | sort",
  )

async function link() {
  const server = createServer().listen(0, "127.0.0.1")
  await once(server, "listening")
  const near = connect((server.address() as AddressInfo).port, "127.0.0.1").setNoDelay()
  const [far] = (await once(server, "connection")) as [Socket]
  server.close()
  sockets.push(near, far.setNoDelay())
  const channel = new Channel(far)
  const sealed = new Receiver(channel, { folder: join(target, "copy"), id: "move", engine: "target" }).serve()
  sealed.catch(() => channel.drain())
  const toTarget = new Channel(near)
  const sender = new Sender(toTarget, { folder: source, labels: {}, engine: "source" })
  const pass = (isLast: boolean, onProgress = (_: { DoneBytes: number }) => {}) =>
    sender.pass({ isLast, verify: false }, onProgress)
  return { pass, sealed, near, toTarget }
}

describe.skipIf(missing !== undefined)("the copier", () => {
  beforeEach(() => {
    for (const folder of [source, target]) fs.mkdirSync(folder, { recursive: true })
    // Files count as unchanged only if they were some seconds old when a pass read them.
    const now = Date.now
    vi.spyOn(Date, "now").mockImplementation(() => now() + 5_000)
  })
  afterEach(() => {
    vi.restoreAllMocks()
    vi.unstubAllEnvs()
    for (const socket of sockets.splice(0)) socket.destroy()
    shell("/", `! mountpoint -q ${target} || umount -l ${target}`)
    fs.rmSync(root, { recursive: true })
  })

  it("copies awkward files, and changes that leave size and time as they were", async () => {
    for (const name of ["large", "renamed"]) fs.writeFileSync(join(source, name), randomBytes(large_bytes + 1))
    shell(
      source,
      `for name in owner setuid link split deleted same "$(printf 'odd\\377\\nname')"; do echo old > "$name"; done
       chown 999:999 .; chmod 700 .; chown 70:71 owner; chmod 6755 setuid; ln link link.2; ln split split.2; ln large large.2
       ln -s /etc/passwd symlink; mkfifo fifo; truncate -s 32M sparse; echo end >> sparse
       for name in a b; do mkdir $name; echo $name > $name/f; done; touch -d @1700000000.123456789 same large a/f b/f`,
    )
    const { pass, sealed } = await link()
    await pass(false)
    shell(
      source,
      `echo new > same; printf new | dd of=large conv=notrunc status=none; touch -d @1700000000.123456789 same large
       rm deleted split.2; echo new > split.2; mv a x; mv b a; mv x b; mv renamed a/moved`,
    )
    expect((await pass(true)).digest).toBe(await sealed)
    expect(facts(data)).toBe(facts(source))
    expect(fs.statSync(join(data, "sparse")).blocks).toBeLessThan(1_000)
  })

  it("goes on after a broken connection, and sends only what the target lacks", async () => {
    fs.writeFileSync(join(source, "large"), randomBytes(20_000_000))
    const first = await link()
    await first.pass(false)
    first.near.destroy()
    await expect(first.sealed).rejects.toThrow("the connection to the other node broke")
    shell(source, "printf new | dd of=large conv=notrunc status=none")
    const second = await link()
    await second.pass(true)
    expect(second.near.bytesWritten).toBeLessThan(200_000)
    expect(facts(data)).toBe(facts(source))
  })

  it("copies a socket with its mode, whatever the umask", async () => {
    const server = createServer().listen(join(source, "s"))
    await once(server, "listening")
    shell(source, "mv s app.sock; chmod 777 app.sock")
    server.close()
    const { pass } = await link()
    await pass(false)
    await pass(true)
    expect(facts(data)).toBe(facts(source))
  })

  it("notices folders of equal sizes and times that were swapped during a pass, and back after it", async () => {
    shell(source, "for name in a b; do mkdir $name; echo $name > $name/f; done; touch -d @1700000000 a/f b/f")
    const swap = () => shell(source, "sleep 0.02; mv a x; mv b a; mv x b")
    const { pass } = await link()
    await pass(false, vi.fn().mockImplementationOnce(swap))
    swap()
    await pass(true)
    expect(facts(data)).toBe(facts(source))
  })

  it.each([false, true])("names a special file whose copy differs (last pass: %s)", async (isLast) => {
    shell(source, "mkfifo -m 600 queue")
    const { pass, toTarget } = await link()
    const send = toTarget.send.bind(toTarget)
    vi.spyOn(toTarget, "send").mockImplementation((message, payload) => {
      if (message.type === "pass-end") fs.chmodSync(join(data, "queue"), 0o644)
      return send(message, payload)
    })
    await expect(pass(isLast)).rejects.toMatchObject({
      name: "PermanentError",
      message: expect.stringContaining('"queue"'),
    })
  })

  it("finds out beforehand that a bind mount of the same disk would make the rename fail", () => {
    proveRename(source, target)
    shell("/", `mount --bind ${target} ${target}`)
    expect(() => proveRename(source, target)).toThrow("they are on different mounts")
  })

  it("receives on the disk of the volumes, if they have their own", () => {
    const volumes = join(target, "volumes")
    shell("/", `mkdir ${volumes} && mount -t tmpfs -o size=1m copier ${volumes}`)
    try {
      const incoming = incomingRoot(target, "daemon")
      fs.mkdirSync(incoming, { recursive: true })
      expect(() => proveRename(incoming, volumes)).not.toThrow()
    } finally {
      shell("/", `umount ${volumes}`)
    }
  })

  it("can rewrite a mark on a full disk", async () => {
    shell("/", `mount -t tmpfs -o size=1m copier ${target}`)
    const folder = join(target, "_data")
    await writeMark(folder, { id: "a", generation: 1 })
    shell(target, "cat /dev/zero >fill 2>/dev/null || true")
    const left = { id: "a", generation: 1, left: { at: "2026-01-01T09:00:00.000Z", digest: "f".repeat(64) } }
    await writeMark(folder, left)
    expect(readMark(folder)).toEqual(left)
  })

  it("reads a mark on a read-only disk", async () => {
    shell("/", `mount -t tmpfs -o size=1m copier ${target}`)
    await writeMark(join(target, "_data"), { id: "a", generation: 1 })
    shell("/", `mount -o remount,ro ${target}`)
    expect(readMark(join(target, "_data"))).toEqual({ id: "a", generation: 1 })
  })

  it("reads a mark of format 1, and takes a torn one for none", () => {
    fs.writeFileSync(join(target, "drydock.json"), '{"format":1,"mark":{"id":"abc","generation":3}}   \n')
    expect(readMark(join(target, "_data"))).toEqual({ id: "abc", generation: 3 })
    fs.truncateSync(join(target, "drydock.json"), 20)
    expect(readMark(join(target, "_data"))).toBe("none")
  })

  it.each([
    ["an unchanged ancestor", "same", "true", false],
    ["an ancestor with other content of the same size and time", "same", "echo new >f; touch -d @1 f", true],
    ["a copy of another identity", "other", "true", true],
  ])("replaces or sets aside %s, also when the install is repeated", async (_, id, change, isSetAside) => {
    const folderOf = (name: string) => join(target, name, "_data")
    const engine: Parameters<typeof install>[0] = {
      create: async (name) => {
        fs.mkdirSync(folderOf(name), { recursive: true })
        return folderOf(name)
      },
      find: async (name) =>
        fs.existsSync(folderOf(name)) ? { Driver: "local", Mountpoint: folderOf(name) } : undefined,
      inspect: async (job) => ({ ...job, type: "inspected", found: "plain", containers: [] }),
    }
    const old = await engine.create("volume", {})
    shell(old, "echo old >f; touch -d @1 f")
    await writeMark(old, { id, generation: 1, left: { at: "then", digest: await digestOfStamps(listTree(old)) } })
    shell(source, "echo moved >f")
    await (await link()).pass(true)
    shell(old, change)
    const command = {
      op: "install",
      name: "volume",
      id: "move",
      aside: "aside",
      mark: { id: "same", generation: 3 },
    } as const
    const run = () => install(engine, new IncomingFolder(join(target, "copy")), command)
    expect([await run(), await run()]).toEqual([isSetAside, isSetAside])
    expect([facts(old), readMark(old)]).toEqual([facts(source), command.mark])
    expect(fs.existsSync(join(folderOf("aside"), "f"))).toBe(isSetAside)
    shell(target, "rm -r volume; mkdir -p volume/_data")
    await expect(run()).rejects.toThrow("is not known to be the copy")
  })

  it("fails if something writes during the last pass", async () => {
    shell(source, "echo old > file")
    const { pass } = await link()
    await expect(pass(true, () => fs.appendFileSync(join(source, "file"), "x"))).rejects.toThrow(
      "something wrote to the volume during the last pass",
    )
    expect(fs.existsSync(join(target, "copy", "seal.json"))).toBe(false)
  })

  it.each([
    ["from the start", 0],
    ["after the first pass", 1],
  ])("says that the target's disk is full %s, and frees it", async (_, passes) => {
    shell("/", `mount -t tmpfs -o size=20m copier ${target}`)
    const { pass } = await link()
    if (passes > 0) await pass(false)
    fs.writeFileSync(join(source, "large"), randomBytes(24_000_000))
    await expect(pass(false)).rejects.toThrow("the target failed: no space left on its disk")
    expect(fs.readdirSync(target)).toEqual([])
  })

  it("names rsync if it is missing", () => {
    vi.stubEnv("PATH", source)
    const error = copyError(root)
    vi.unstubAllEnvs()
    expect(error).toBe("rsync is not installed")
  })
})
