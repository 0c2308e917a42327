import { execFile } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { type AddressInfo, connect, createServer as createPlainServer } from "node:net"
import { join } from "node:path"
import { createServer, type Server } from "node:tls"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { httpEngine } from "../../client/connection/http.ts"
import { inspectForPlatform } from "../../client/shipping/platform.ts"
import { savedImage } from "../../client/shipping/source.ts"
import { joined } from "../../client/shipping/tar-stream.ts"
import { type Dockerd, missingDockerd, startDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { main } from "../support/processes.ts"
import { hasSshd, type Sshd, startSshd } from "../support/sshd.ts"

describe.skipIf(missingDockerd() !== undefined || !hasSshd())("builds with the user's own tools", () => {
  let fleet: Fleet
  let laptop: Dockerd
  let sshd: Sshd
  let secured: Server
  let tlsHost: string
  /** In place of the laptop's engine. */
  let behindTls: string | undefined
  let manager: string
  let home: string

  async function sh(script: string): Promise<string> {
    const env = { ...sshd.env, HOME: home, DOCKER_HOST: `unix://${laptop.socketPath}` }
    const whole = `drydock() { '${process.execPath}' '${main}' "$@"; }; ${script}`
    const { stdout, stderr } = await promisify(execFile)("sh", ["-ec", whole], { env, cwd: home })
    return stdout + stderr
  }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 0 })
    laptop = await startDockerd({ flags: ["--feature", "containerd-snapshotter"] })
    sshd = await startSshd(laptop.socketPath)
    manager = `ssh://server${fleet.cluster.managers[0]?.socketPath}`
    home = join(laptop.folder, "home")
    mkdirSync(join(home, "app"), { recursive: true })
    writeFileSync(join(home, "app/Dockerfile"), "FROM scratch\nCOPY Dockerfile /\n")
    writeFileSync(join(home, "compose.yaml"), "services: {app: {build: app, command: none, deploy: {replicas: 0}}}")

    await sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \\
      -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert`)
    const [key, cert] = [readFileSync(join(home, "key")), readFileSync(join(home, "cert"))]
    secured = createServer({ key, cert, ca: cert, requestCert: true }, (client) => {
      const engine = connect(behindTls ?? laptop.socketPath).on("error", () => client.destroy())
      client.on("error", () => engine.destroy())
      client.pipe(engine).pipe(client)
    })
    await once(secured.listen(0, "127.0.0.1"), "listening")
    tlsHost = `tcp://127.0.0.1:${(secured.address() as AddressInfo).port}`
    await sh(`docker context create secured --docker host=${tlsHost},ca=cert,cert=cert,key=key`)
  })

  afterAll(async () => {
    secured?.close()
    sshd?.stop()
    await laptop?.stop()
    await fleet?.end()
  })

  it.each(["MANAGER deploy --build-on manager", "ssh://server/ build app"])("-H %s logs in once", async (line) => {
    const before = sshd.logins()
    await sh(`drydock -H ${line.replace("MANAGER", manager)}`)
    expect(sshd.logins() - before).toBe(1)
  })

  it("buildx gets the certificates of a context, and those of flags", async () => {
    expect(await sh(`drydock -H ${manager} deploy -p new --dry-run --build-on secured`)).toContain(tlsHost)
    const flags = "--tlsverify --tlscacert cert --tlscert cert --tlskey key"
    expect(await sh(`drydock -H ${tlsHost} ${flags} compose build`)).toContain("exporting to image")
  })

  it("the manager reads the image that it has built for a client with TLS", async () => {
    behindTls = fleet.cluster.managers[0]?.socketPath
    onTestFinished(() => {
      behindTls = undefined
    })
    const change = "echo 'COPY Dockerfile /tls' >>app/Dockerfile"
    expect(await sh(`${change}; drydock -c secured deploy -p tls --build-on manager`)).toContain("uploaded")
  })

  it("the local engine builds without the manager's TLS settings", async () => {
    const output = await sh(`DOCKER_TLS=1 drydock -H ${manager} deploy -p new --dry-run --build-on $DOCKER_HOST`)
    expect(output).toContain(laptop.socketPath)
  })

  it("the selected builder builds for its own engine, and stays selected", async () => {
    // The engine's BuildKit, as a remote builder.
    const engine = httpEngine(`unix://${laptop.socketPath}`, "test")
    const buildKit = createPlainServer(async (client) => {
      client.on("error", () => client.destroy())
      const grpc = await engine.hijack("/grpc", { headers: { Upgrade: "h2c" } })
      client.pipe(grpc.on("error", () => client.destroy())).pipe(client)
    })
    await once(buildKit.listen(join(home, "kit.sock")), "listening")
    onTestFinished(() => void buildKit.close())
    const own = (script: string) => sh(`export BUILDX_CONFIG=$HOME/buildx; ${script}`)
    await own("docker -c secured buildx create --use --name chosen --driver remote unix://$HOME/kit.sock")

    expect(await own("drydock compose build")).toContain('"default" instance')
    expect(await own("drydock -c secured compose build")).toContain('"chosen" instance')
    await own("docker buildx use --default chosen; rm buildx/current")
    expect(await own("drydock compose build")).toContain('"chosen" instance')
  })

  it("an old buildx builds, and keys that it would ignore are refused", async () => {
    const script = `#!/bin/sh
      case "$*" in
        "buildx version") echo "github.com/docker/buildx 0.13.1+ds1 0.13.1+ds1-3" ;;
        *--allow*) echo "unknown flag: --allow" >&2; exit 125 ;;
        *) exec ${(await sh("command -v docker")).trim()} "$@" ;;
      esac`
    mkdirSync(join(home, "old"))
    writeFileSync(join(home, "old/docker"), script, { mode: 0o755 })
    const old = "PATH=$HOME/old:$PATH"
    expect(await sh(`${old}; drydock compose build`)).toContain("exporting to image")
    const isolated = "services: {app: {build: {context: app, network: none}}}"
    await expect(sh(`${old}; echo '${isolated}' | drydock compose -f - build`)).rejects.toThrow("build.network needs")
  })

  it("an image with several platforms is read for the one that is asked for", async () => {
    await sh("docker build --platform linux/amd64,linux/arm64 -t both app")
    const engine = httpEngine(`unix://${laptop.socketPath}`, "test")
    for (const Architecture of ["amd64", "arm64"]) {
      const image = await inspectForPlatform(engine, "both", { OS: "linux", Architecture })
      let config = ""
      for await (const { type, content } of savedImage(engine, image.Id, undefined, image.selector))
        if (type === "config") config = String(await joined(content))
      expect([image.Architecture, JSON.parse(config).architecture]).toEqual([Architecture, Architecture])
    }
    expect(await inspectForPlatform(engine, "both", { OS: "linux", Architecture: "s390x" })).not.toHaveProperty(
      "selector",
    )
  })
})
