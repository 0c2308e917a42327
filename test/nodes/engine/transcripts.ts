import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { describe, expect, test } from "vitest"
import { type Exchange, parseTranscript, printTranscript, Shell, withoutChance } from "../../support/transcript.ts"

/** What BuildKit answers is asked through buildx, which the command line has as a plugin. */
const hasBuildx = spawnSync("docker", ["buildx", "version"]).status === 0
if (!hasBuildx) process.stderr.write("skipped: builds by BuildKit: docker has no buildx on this machine\n")

const folder = fileURLToPath(new URL("./transcripts/", import.meta.url))

/** Docker 29's words, and the recorded ones of Docker 28.5. */
const rewordings: ReadonlyArray<readonly [RegExp | string, string]> = [
  ["invalid containerPort", "Invalid containerPort"],
  [/container (\w+ is already paused)/, "Container $1"],
  [
    "&{Test:[CMD-SHELL true] Interval:5s Timeout:0s StartPeriod:0s StartInterval:0s Retries:0}",
    "&{[CMD-SHELL true] 5s 0s 0s 0s 0}",
  ],
  [
    "{Test:[CMD-SHELL true] Interval:5s Timeout:0s StartPeriod:0s StartInterval:0s Retries:3}",
    `&{["CMD-SHELL" "true"] "5s" "0s" "0s" "0s" '\\x03'}`,
  ],
]

const normalize = (output: string): string =>
  rewordings.reduce((text, [newer, recorded]) => text.replace(newer, recorded), withoutChance(output))

/**
 * What the docker command line prints, command by command, must be the same with every engine. The transcripts are those of a real one: with
 * DRYDOCK_RECORD=1 it writes them anew.
 */
export function transcriptContract(name: string, host: () => string, records = false): void {
  describe(`the docker command line prints with ${name} what it prints with a real one`, () => {
    const files = readdirSync(folder).filter((file) => hasBuildx || file !== "buildkit.txt")
    test.each(files)("%s", async (file) => {
      const work = mkdtempSync(join(tmpdir(), "drydock-transcript-"))
      const env = {
        PATH: process.env.PATH,
        LANG: "C",
        TZ: "UTC",
        HOME: work,
        DOCKER_CONFIG: work,
        DOCKER_HOST: host(),
        ...(file !== "buildkit.txt" && { DOCKER_BUILDKIT: "0" }),
      }
      const shell = new Shell(work, env)
      try {
        const given = parseTranscript(readFileSync(join(folder, file), "utf8"))
        const seen: Array<Exchange> = []
        // What other transcripts have left behind.
        await shell.type("docker container prune -f; docker image prune -f")
        for (const { command } of given) seen.push({ command, output: await shell.type(command) })
        if (records) writeFileSync(join(folder, file), printTranscript(seen))
        else
          for (const [at, { command, output }] of given.entries())
            expect.soft(`$ ${command}\n${normalize(seen[at]?.output ?? "")}`).toBe(`$ ${command}\n${normalize(output)}`)
      } finally {
        shell.close()
        rmSync(work, { recursive: true, force: true })
      }
    })
  })
}
