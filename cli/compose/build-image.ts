import { labels as own } from "../../compose/engine/labels.ts"
import { imageOf } from "../../compose/engine/plan.ts"
import type { Build } from "../../compose/spec/types.ts"
import { existsSync, readFileSync } from "../../core/platform/files.ts"
import { relative, resolve } from "../../core/platform/path.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { progressOf } from "../client/stream.ts"
import { packContext } from "../container/archive.ts"
import { splitTag } from "../format/image.ts"
import { interruptible } from "../interruptible.ts"
import { registryConfig } from "../service/registry-auth.ts"
import { type BuildOptions, buildxArguments, buildxVariables, needsBuildKit, runBuildx } from "./buildx.ts"
import type { OpenProject } from "./open.ts"

/** Has the engine build a service's image from its sources. Throws CliError with the engine's own words when that fails. */
export async function buildImage(
  cli: Cli,
  { project, progress }: OpenProject,
  key: string,
  options: BuildOptions = {},
): Promise<undefined> {
  const service = project.services.get(key)
  const build = service?.build ?? {}
  // By these, `down --rmi local` knows what was built for the project.
  const labels = new Map([
    ...(build.labels ?? []),
    ...([
      [own.project, project.name],
      [own.service, key],
      [own.version, drydockVersion],
    ] as const),
  ])
  const { context = "." } = build
  const image = imageOf(project, key)
  const isRemote = /^(https?:\/\/|git@|git:\/\/|github\.com\/)/.test(context)
  const dockerfile = isRemote ? undefined : dockerfileOf(build, context)
  const write = (to: "out" | "err") => (text: string | Uint8Array) => {
    progress.leave()
    cli[to](text)
  }
  progress.tell({ id: key, text: "Building" })
  if (needsBuildKit(build, dockerfile?.text)) {
    if (options.memory !== undefined) cli.err("WARNING: --memory is not supported by BuildKit and will be ignored\n")
    // What is written in the compose file goes by standard input.
    const file = build.dockerfile_inline === undefined ? dockerfile?.path : "-"
    const asked = { project, key, file, labels, options, env: cli.env }
    const env = { ...cli.env, ...buildxVariables(asked) }
    await runBuildx({ ...cli, env, err: write("err") }, buildxArguments(asked), build.dockerfile_inline)
    progress.tell({ id: key, status: "Built", end: "done" })
    return
  }
  const request = {
    method: "POST",
    query: {
      ...{
        t: image,
        dockerfile: dockerfile?.name ?? build.dockerfile,
        target: build.target,
        platform: service?.platform,
      },
      ...queryOf(cli, build, options),
      labels: JSON.stringify(Object.fromEntries(labels)),
      ...(isRemote && { remote: context }),
    },
    headers: registryConfig(cli),
    ...(dockerfile && { body: await packContext(context, dockerfile) }),
  } as const
  await interruptible(cli, async (signal) => {
    const messages = progressOf(cli.engine.stream("/build", { ...request, signal }))
    for await (const { stream } of messages) if (stream !== undefined && !options.quiet) write("out")(stream)
  })
  for (const tag of build.tags ?? []) {
    const [repo, name = "latest"] = splitTag(tag)
    await cli.engine.post(at("images", image, "/tag"), { query: { repo, tag: name } })
  }
  progress.tell({ id: key, status: "Built", end: "done" })
}

interface Dockerfile {
  /** Its path in the context. */
  readonly name: string
  /** Where it does not lie there already. */
  readonly content?: string
  readonly path?: string
  readonly text?: string
}

const ownName = ".dockerfile.compose"

function dockerfileOf({ dockerfile = "Dockerfile", dockerfile_inline: inline }: Build, context: string): Dockerfile {
  if (inline !== undefined) return { name: ownName, content: inline, text: inline }
  const path = resolve(context, dockerfile)
  const inside = relative(context, path)
  const isOutside = inside.startsWith("..")
  // The engine says what is wrong with a context that lacks its Dockerfile.
  const text = isOutside || existsSync(path) ? String(readFileSync(path, "utf8")) : ""
  return isOutside ? { name: ownName, content: text, text, path } : { name: inside, text, path }
}

function queryOf(cli: Cli, build: Build, { noCache, pull, args = [], memory }: BuildOptions) {
  const given = args.map((pair): [string, string | null] => {
    const [name = "", ...value] = pair.split("=")
    return [name, value.length === 0 ? null : value.join("=")]
  })
  const buildargs = [...(build.args ?? []), ...given].map(([name, value]) => [name, value ?? cli.env[name] ?? null])
  return {
    buildargs: JSON.stringify(Object.fromEntries(buildargs)),
    ...{ memory, rm: 1, nocache: noCache || build.no_cache ? 1 : undefined, pull: pull || build.pull ? 1 : undefined },
    ...{ networkmode: build.network, extrahosts: build.extra_hosts?.join(","), shmsize: build.shm_size },
    ...(build.cache_from && { cachefrom: JSON.stringify(build.cache_from) }),
  }
}
