import { expect, test } from "vitest"
import { applets } from "../../../sim/docker/files/image-files.ts"
import { knownProgram } from "../../../sim/programs/tools/programs.ts"
import { ByHand } from "../docker/by-hand.ts"
import { runSimulated } from "../docker/small-kernel.ts"

const idle = { Cmd: ["sleep", "inf"] }

test("the page of an image that is not simulated says so, and whoami's page does not", () => {
  const host = new ByHand().up("blog", "wordpress").up("who", "traefik/whoami").up("client", "alpine", idle)
  const page = (name: string) => host.sh("client", `wget -qO- ${host.state(name)?.Addresses?.[0]?.IPAddress}`)
  expect(page("blog")).toMatch(/^wordpress\S* is not simulated/)
  expect(page("who")).toMatch(/^Hostname: /)
})

test.each([
  ["ruby", "ruby -e 1", 0, /not simulated/],
  ["node", "npm ls", 0, /\(empty\)/],
  ["python", "pip list", 0, /^$/],
  ["python", "pyhton -V", 127, /not found/],
  ["python", "npm install", 127, /not found/],
  ["node:20", "node -v", 0, /^v20\.19/],
  ["node", `cd; echo '{"scripts":{"dev":"true"}}' > package.json; npm dev`, 1, /Unknown command: "dev"/],
  ["python", "pip wheel -w /w flask && pip install /w/* && python -c 'import flask'", 0, /stand-ins for: flask/],
  ["node", "openssl rand -hex 4", 0, /^[0-9a-f]{8}\n$/],
])("in %s, %s ends by itself", (image, script, ExitCode, output) => {
  const host = new ByHand().up("it", image, { Cmd: ["sh", "-c", script] })
  expect(host.state("it")).toMatchObject({ Status: "exited", ExitCode })
  expect(host.log("it")).toMatch(output)
})

test("a distroless Node runs the script that its command names", () => {
  const host = new ByHand().up(
    "it",
    "gcr.io/distroless/nodejs22-debian12",
    { Cmd: ["/a.js"] },
    { "/a.js": "console.log(1 + 1)" },
  )
  expect(host.log("it")).toBe("2\n")
})

/** Their arguments are text, numbers or another command line. */
const withoutOptions = /^(\[\[?|test|echo|printf|true|false|expr|sleep|usleep|yes|kill|nohup|setsid|busybox)$/

test.for(applets.filter((name) => knownProgram(name) && !withoutOptions.test(name)))(
  "%s says that an option which it does not know is not simulated",
  (name) => {
    const network = () => ({
      interfaces: () => [],
      resolve: () => undefined,
      connect: () => ({ state: "refused" as const }),
    })
    const { stderr } = runSimulated([name, "--no-such-option"], { within_ms: 1_000, network })
    expect(stderr).toContain("not simulated")
  },
)

test("in a task, a tool and the shell warn of what is not simulated, and go on", () => {
  const script = "shopt -s globstar; seq 2 | sort --debug; echo $BASH_SUBSHELL; echo end"
  const { stdout, stderr, exitCode } = runSimulated(["bash", "-c", script], {
    image: "debian",
    policy: { isExact: false, skipsGaps: true },
  })
  expect({ stdout, exitCode }).toEqual({ stdout: "1\n2\nend\n", exitCode: 0 })
  expect(stderr.match(/not simulated/g)).toHaveLength(3)
})
