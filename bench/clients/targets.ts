import { execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { atExit, killAllIn } from "../../testbed/clean-up.ts"
import { startDockerd } from "../../testbed/dockerd.ts"
import { within } from "../../testbed/lan.ts"

/** An engine in a network namespace without a route, in which the suites run too: they name hosts of the internet. */
export interface Target {
  readonly namespace: string
  readonly env: Readonly<Record<string, string>>
  stop(): Promise<void>
}

function docker({ namespace, env }: Target, ...args: ReadonlyArray<string>): void {
  execFileSync(...within(namespace, "docker", args), {
    env: { PATH: process.env.PATH, ...env, DOCKER_BUILDKIT: "0" },
    stdio: "pipe",
  })
}

function build(target: Target, folder: string, tags: ReadonlyArray<string>, steps: string, script = ""): void {
  const context = join(folder, "context")
  mkdirSync(context, { recursive: true })
  writeFileSync(join(context, "Dockerfile"), `FROM busybox\n${steps}\n`)
  writeFileSync(join(context, "script"), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  docker(target, "build", ...tags.flatMap((tag) => ["-t", tag]), context)
}

/** Stands in for the image that most tests of Testcontainers run, on both engines. */
const testServer = String.raw`mkdir -p /tmp/www; cd /tmp/www
printf hello-world > hello-world
echo "{$(env | sed 's/\([^=]*\)=\(.*\)/"\1":"\2",/')\"\":0}" > env
trap exit TERM
httpd -p 8080
echo Listening on port 8080
sleep 1d & wait`

const testSteps = String.raw`COPY script /serve
RUN mkdir -p /tmp /etc && chmod 1777 /tmp && echo node:x:1000:1000::/:/bin/sh >> /etc/passwd && \
  printf '#!/bin/sh\nfor url; do :; done; exec wget -qO- $url\n' > /bin/curl && chmod +x /bin/curl
EXPOSE 8080
CMD ["/serve"]`

/** Nothing can be pulled: the images that the suites name are made of busybox. */
export function addImages(target: Target, folder: string, isReal: boolean): void {
  build(target, folder, ["cristianrgreco/testcontainer:1.1.14"], testSteps, testServer)
  const names = ["ubuntu", "alpine:3.10", "alpine", "hello-world"]
  const steps =
    "COPY script /bin/bash\nRUN mkdir -p /tmp /var /mnt /opt && printf 'root:x:0:0::/:/bin/sh\\nnobody:x:65534:65534::/:\\n' > /etc/passwd"
  if (isReal) build(target, folder, names, steps, 'exec sh "$@"')
  else for (const name of names) docker(target, "pull", name)
}

export async function startReal(): Promise<Target> {
  const { namespace, socketPath, stop } = await startDockerd()
  // Ryuk's image cannot be made of busybox.
  return { namespace, stop, env: { DOCKER_HOST: `unix://${socketPath}`, TESTCONTAINERS_RYUK_DISABLED: "true" } }
}

export async function startSimulated(): Promise<Target> {
  const namespace = `ddc${process.pid}`
  execFileSync("ip", ["netns", "add", namespace])
  const remove = (): void => {
    killAllIn(namespace)
    execFileSync("ip", ["netns", "del", namespace])
  }
  const cancelRemoval = atExit(remove)
  execFileSync("ip", ["-n", namespace, "link", "set", "lo", "up"])
  const main = fileURLToPath(new URL("../../cli/main.js", import.meta.url))
  const args = [main, "sim", "--managers=0", "--workers=1", "--port=2375", "--no-screen"]
  const child = spawn(...within(namespace, process.execPath, args), { stdio: ["ignore", "ignore", "inherit"] })
  const ended = once(child, "exit")
  const target: Target = {
    namespace,
    env: { DOCKER_HOST: "tcp://127.0.0.1:2375" },
    async stop() {
      child.kill()
      await ended
      cancelRemoval()
      remove()
    },
  }
  for (let round = 0; round < 120; round++) {
    await pause(500)
    if (execFileSync(...within(namespace, "ss", ["-Hltn"])).length > 0) return target
  }
  await target.stop()
  throw new Error("the simulation does not answer")
}
