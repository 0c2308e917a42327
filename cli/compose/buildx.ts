import { spawn } from "node:child_process"
import { imageOf } from "../../compose/engine/plan.ts"
import type { Build, Project } from "../../compose/spec/types.ts"
import type { Cli } from "../cli.ts"
import { contextEndpoint } from "../client/context.ts"
import { CliError } from "../errors.ts"
import { interruptible } from "../interruptible.ts"

export interface BuildOptions {
  /** The engine's output is not shown. */
  readonly quiet?: boolean
  readonly noCache?: boolean
  readonly pull?: boolean
  /** NAME=VALUE, over those of the file. */
  readonly args?: ReadonlyArray<string>
  /** Bytes of memory for the containers that build. */
  readonly memory?: number | undefined
}

/** Keys of `build` that the engine's classic builder does not know. */
const keys = [
  ...["additional_contexts", "cache_to", "entitlements", "no_cache_filter", "platforms", "privileged"],
  ...["provenance", "sbom", "secrets", "ssh", "ulimits"],
] as ReadonlyArray<keyof Build>

/** Whether only BuildKit can build this: by the keys, or by what the Dockerfile asks for. */
export const needsBuildKit = (build: Build, dockerfile = ""): boolean =>
  keys.some((key) => build[key] !== undefined) ||
  /^\s*(run|copy|add)\s+((--\S+\s+)*--(exclude|link|mount|network|parents|security)(=|\s)|.*<<-?["']?\w)/im.test(
    dockerfile.replace(/\\\r?\n/g, " "),
  )

interface Asked {
  readonly project: Project
  readonly key: string
  /** Of the Dockerfile where it does not lie in the context; "-" where it comes by stdin. */
  readonly file: string | undefined
  readonly labels: ReadonlyMap<string, string>
  readonly options: BuildOptions
  /** What docker finds in its environment anyway. */
  readonly env: Cli["env"]
}

/** Variables by which docker itself goes, none of which is a secret: a build argument of this name must not change it. */
const ownVariables = new RegExp(
  `^(${[
    ...[
      "PATH",
      "HOME",
      "USER",
      "TERM",
      "TMPDIR",
      "LD_PRELOAD",
      "LD_LIBRARY_PATH",
      "SSH_AUTH_SOCK",
      "SSL_CERT_(FILE|DIR)",
    ],
    ...["GO(DEBUG|GC|MAXPROCS|MEMLIMIT)", "XDG_(CONFIG_HOME|RUNTIME_DIR)", "(BUILDX|BUILDKIT|DOCKER_CLI)_\\w+"],
    "DOCKER_(API_VERSION|BUILDKIT|CERT_PATH|CONFIG|CONTEXT|DEFAULT_PLATFORM|HOST|TLS|TLS_VERIFY)",
  ].join("|")})$`,
)

/** The build arguments that docker takes from its environment: its command line is there for everybody on the machine to read. */
export function buildxVariables({ project, key, options, env }: Asked): Readonly<Record<string, string>> {
  const { args = [], secrets = [] } = project.services.get(key)?.build ?? {}
  const taken = secrets.map(({ source = "" }) => project.secrets.get(source)?.environment)
  const isOther = (name: string, value: string): boolean => taken.includes(name) && env[name] !== value
  const given = (options.args ?? []).flatMap((pair): ReadonlyArray<readonly [string, string | null]> => {
    const at = pair.indexOf("=")
    return at < 0 ? [] : [[pair.slice(0, at), pair.slice(at + 1)]]
  })
  return Object.fromEntries(
    [...args, ...given].flatMap(([name, value]) =>
      value === null || ownVariables.test(name) || isOther(name, value) ? [] : [[name, value]],
    ),
  )
}

/** The arguments of `docker` that build a service's image, with `buildxVariables` in its environment. */
export function buildxArguments(asked: Asked): ReadonlyArray<string> {
  const { project, key, file, labels, options } = asked
  const variables = buildxVariables(asked)
  const hidden = (pair: string): string => {
    const [name = ""] = pair.split("=")
    return Object.hasOwn(variables, name) ? name : pair
  }
  const service = project.services.get(key)
  const build = service?.build ?? {}
  const each = (flag: string, values: Iterable<string> = []) => [...values].flatMap((value) => [flag, value])
  const pairs = (values: Iterable<readonly [string, string | null]> = []) =>
    [...values].map(([name, value]) => (value === null ? name : `${name}=${value}`))
  const one = (flag: string, value: string | undefined) => (value === undefined ? [] : [flag, value])
  const secrets = (build.secrets ?? []).map(({ source = "", target = source }) => {
    const { file: src, environment } = project.secrets.get(source) ?? {}
    return environment === undefined ? `id=${target},type=file,src=${src}` : `id=${target},type=env,env=${environment}`
  })
  const contexts = [...(build.additional_contexts ?? [])].map(
    ([name, context]) =>
      `${name}=${context.replace(/^service:(.*)/, (_, other: string) => `docker-image://${imageOf(project, other)}`)}`,
  )
  const ulimits = [...(build.ulimits ?? [])].map(([name, limit]) =>
    typeof limit === "object" ? `${name}=${limit?.soft}:${limit?.hard}` : `${name}=${limit}`,
  )
  const isTrue = (flag: string, value: boolean | undefined) => (value ? [flag] : [])
  return [
    ...["buildx", "build", "--load"],
    ...each("--tag", [imageOf(project, key), ...(build.tags ?? [])]),
    ...one("--file", file),
    ...one("--target", build.target),
    ...each("--build-arg", new Set([...pairs(build.args), ...(options.args ?? [])].map(hidden))),
    ...each("--label", pairs(labels)),
    ...each("--build-context", contexts),
    ...each("--secret", secrets),
    ...each("--ssh", build.ssh),
    ...each("--cache-from", build.cache_from),
    ...each("--cache-to", build.cache_to),
    ...each("--no-cache-filter", build.no_cache_filter),
    ...each("--allow", [...(build.entitlements ?? []), ...(build.privileged ? ["security.insecure"] : [])]),
    ...each("--platform", build.platforms ?? (service?.platform ? [service.platform] : [])),
    ...each("--add-host", build.extra_hosts),
    ...each("--ulimit", ulimits),
    ...one("--network", build.network),
    ...one("--shm-size", build.shm_size),
    ...one("--provenance", build.provenance),
    ...one("--sbom", build.sbom),
    ...isTrue("--no-cache", options.noCache || build.no_cache),
    ...isTrue("--pull", options.pull || build.pull),
    ...isTrue("--quiet", options.quiet),
    build.context ?? ".",
  ]
}

/** Has docker's buildx build an image. Throws CliError if it fails, which it has explained itself, or is not there. */
export const runBuildx = (cli: Cli, args: ReadonlyArray<string>, dockerfile?: string): Promise<void> =>
  interruptible(cli, (signal) => {
    const child = spawn("docker", args, {
      cwd: cli.cwd,
      // DOCKER_HOST would hide the certificates of a context.
      env: cli.tls && contextEndpoint(cli.env)?.host === cli.host ? cli.env : { ...cli.env, DOCKER_HOST: cli.host },
      stdio: ["pipe", "ignore", "pipe"],
    })
    signal.addEventListener("abort", () => child.kill("SIGINT"))
    // It may have ended before it has read all.
    child.stdin.on("error", () => {})
    child.stdin.end(dockerfile)
    let last = ""
    child.stderr.on("data", (text: Buffer) => {
      last = text.toString()
      cli.err(text)
    })
    return new Promise<void>((resolve, reject) => {
      child.on("error", () => reject(new CliError("this build needs BuildKit: install docker and its buildx plugin")))
      child.on("close", (code) => {
        if (code === 0) resolve()
        else if (/unknown (shorthand )?flag|is not a docker command/.test(last))
          reject(new CliError("this build needs BuildKit: install docker's buildx plugin"))
        else reject(new CliError("", code ?? 1))
      })
    })
  })
