import { execFile, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createServer, type RequestListener } from "node:http"
import { createServer as createTlsServer, type Server } from "node:https"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { addressOf } from "../../client/connection/address.ts"

const lacksDocker = process.env.CI !== "true" && spawnSync("sh", ["-c", "docker -v && openssl version"]).status !== 0
if (lacksDocker) process.stderr.write("skipped: plugins and contexts need docker and openssl\n")

/** An engine with one volume, by whose name a test knows who has answered. */
const engine =
  (Name: string): RequestListener =>
  ({ url = "" }, response) => {
    if (url.includes("/events")) response.write('{"Type":"volume","Action":"create","Actor":{"ID":"x"},"time":1}\n')
    else response.end(JSON.stringify({ Name, Volumes: [{ Name, Driver: "local" }] }))
  }

describe.skipIf(lacksDocker)("beside the docker command", () => {
  const home = mkdtempSync(join(tmpdir(), "drydock-plugin-"))
  const socket = join(home, "engine.sock")
  const options = {
    cwd: home,
    env: { HOME: home, PATH: `${home}/bin:${process.env.PATH}`, DOCKER_HOST: `unix://${socket}` },
  }
  const sh = async (script: string) => (await promisify(execFile)("sh", ["-ec", script], options)).stdout
  const plain = createServer(engine("plain"))
  let secured: Server
  let tlsHost = ""

  beforeAll(async () => {
    await sh(`
      mkdir bin; ln -s '${resolve("dist/cli/main.js")}' bin/drydock; drydock install-plugins
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert`)
    const [key, cert] = [readFileSync(join(home, "key")), readFileSync(join(home, "cert"))]
    secured = createTlsServer({ key, cert, ca: cert, requestCert: true }, engine("secured"))
    await Promise.all([once(plain.listen(socket), "listening"), once(secured.listen(0, "127.0.0.1"), "listening")])
    tlsHost = `tcp://127.0.0.1:${(secured.address() as AddressInfo).port}`
    await sh(`docker context create lab --docker host=${tlsHost},ca=cert,cert=cert,key=key`)
    // It runs the command here, as the shell of the other host would.
    const ssh = `#!/bin/sh
      echo "$*" >>logins
      while [ "$1" != -- ]; do shift; done
      [ "$2" = far.invalid ] || { echo "Permission denied (publickey)." >&2; exit 255; }
      shift 2; exec sh -c "exec $*"`
    writeFileSync(join(home, "bin/ssh"), ssh, { mode: 0o755 })
  })
  afterAll(() => {
    plain.close().closeAllConnections()
    secured?.close()
    rmSync(home, { recursive: true })
  })

  it("the plugins are listed in docker's help", async () => {
    expect(await sh("docker --help")).toMatch(/drydock\* +Docker Swarm that.*rehearse\* +\w/s)
  })

  it.each([
    ["docker rehearse --help", /^Usage: {2}docker rehearse .*\n {2}docker rehearse /s],
    ["docker help rehearse", /^Usage: {2}docker rehearse /],
    ["docker drydock", /^Usage: {2}docker drydock \[OPTIONS\] COMMAND.*docker drydock sim/s],
    ["docker drydock service ls --help", /^Usage: {2}docker drydock service ls/],
    ["docker rehearse --nothing 2>&1 || echo $?", /Run 'docker rehearse --help'.*\n125\n$/],
    ["docker __complete rehearse --jun", /^--junit\t.*\n:4\n$/],
    ["docker __complete drydock volume rm pl", /^plain\n:4\n$/],
  ])("%s answers as a plugin does", async (line, expected) => {
    expect(await sh(line)).toMatch(expected)
  })

  it.each([
    ["docker -D -l info drydock", "plain"],
    ["docker --context lab drydock", "secured"],
    ["drydock -c lab", "secured"],
    ["drydock -c default", "plain"],
    ["DOCKER_HOST= DOCKER_CONTEXT=lab drydock", "secured"],
    ["HOME=/nowhere docker --config .docker -c lab drydock", "secured"],
    ["docker -H TLS --tlsverify --tlscacert cert --tlscert cert --tlskey key drydock", "secured"],
  ])("%s reaches the engine that docker would", async (line, name) => {
    expect(await sh(`${line.replace("TLS", tlsHost)} volume ls -q`)).toBe(`${name}\n`)
  })

  it("a context trusts an unknown certificate only if it says so", async () => {
    const ask = (skips: boolean) =>
      sh(
        `docker context create ${skips} --docker host=${tlsHost},cert=cert,key=key,skip-tls-verify=${skips}; drydock -c ${skips} volume ls -q`,
      )
    expect(await ask(true)).toContain("secured")
    await expect(ask(false)).rejects.toThrow("self-signed")
  })

  it("--host and --context exclude each other", async () => {
    await expect(sh("drydock -c lab -H $DOCKER_HOST volume ls")).rejects.toThrow("conflicting options")
  })

  it("a context over SSH logs in once for several requests, and passes on what ssh says", async () => {
    await sh(`docker context create far --docker host=ssh://me@far.invalid:2222${socket}`)
    expect(await sh("drydock -c far volume rm a b c")).toBe("a\nb\nc\n")
    expect(await sh("grep dial-stdio logins")).toBe(
      `-o ConnectTimeout=30 -o ServerAliveInterval=15 -o ServerAliveCountMax=2 -o ControlMaster=no -T -l me -p 2222 -- far.invalid docker --host unix://${socket} system dial-stdio\n`,
    )
    await expect(sh("drydock -H ssh://locked.invalid volume ls")).rejects.toThrow("Permission denied (publickey).")
  })

  // Node 20 pads the names of abstract sockets, and so cannot reach docker's.
  it.skipIf(process.version.startsWith("v20."))("a plugin exits when docker gets SIGTERM", async () => {
    const docker = spawn("docker", ["drydock", "events"], options)
    await once(docker.stdout, "data")
    docker.kill("SIGTERM")
    await once(docker, "close")
    expect(docker.stdout.readableEnded).toBe(true)
  })

  it("plugins are installed twice and removed, and another program of their name is left alone", async () => {
    await sh("for more in '' '' --remove; do drydock install-plugins --dir other $more; done")
    expect(readdirSync(join(home, "other"))).toEqual([])
    await expect(sh("touch other/docker-rehearse; drydock install-plugins --dir other")).rejects.toThrow(
      "another program",
    )
  })
})

it.each(["ssh://", "ssh://-v", "ssh://me:secret@far.invalid", "ssh://far.invalid?x"])(
  "%s is refused as an SSH address",
  async (host) => {
    await expect(addressOf(host)).rejects.toThrow("an SSH address is")
  },
)
