// Findings about commands and variables that do not mean what their author meant.

import { variablesOf } from "../../compose/index.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { checkOf, commandOf, variableOf } from "../../core/model/container-texts.ts"
import { useOf } from "../../core/model/mounts.ts"
import { missingClients, tagOf } from "../../sim/docker/images/look-up.ts"
import { programsIn, settingsOf } from "../stack/known-images.ts"
import { nginxErrors } from "../stack/nginx.ts"
import { loginFaults } from "./login.ts"
import { fault, faultRule, replacement, them } from "./rule.ts"

const operator = /^(&&|\|\||\||;|>>?)$/

export const brokenCommand = faultRule(
  {
    id: "broken-command",
    severity: "cannot-work",
    explainsFailedStart: true,
    spoilsUpdates: true,
    page: {
      title: "A command or health check cannot work as written",
      scenario:
        "`command` and `CMD` checks run without a shell, so `&&` is an ordinary argument. A check also fails if the image lacks its program, or if BusyBox's wget tries IPv6 for localhost. nginx also exits at an invalid configuration file.",
      remedy: "Use `sh -c` or `CMD-SHELL`, a program that the image has, and 127.0.0.1.",
      example: "services: { app: { image: nginx:1.27, healthcheck: { test: 'wget -q 127.0.0.1' } } }",
    },
  },
  function* ({ service }) {
    const { container, known, source } = service
    for (const { key, message } of nginxErrors(service))
      yield fault(key, `${them} will exit at the start: nginx rejects its configuration`, message)
    const { Command = [], Args = [], Healthcheck: { Test: [kind, ...words] = [] } = {}, Image = "" } = container
    const failing = `the health check of ${them} never passes`
    const check = checkOf(container)
    if (kind === "CMD" && (/^\S+ \S/.test(words[0] ?? "") || words.some((word) => operator.test(word))))
      yield fault(
        "healthcheck",
        `the health check of ${them} needs a shell, and CMD runs it without one`,
        "use CMD-SHELL",
        {
          // curl and wget treat the extra words as URLs, and fail on them.
          condition:
            /^\S+ \S/.test(words[0] ?? "") || /^(curl|wget)$/.test(words[0] ?? "")
              ? undefined
              : "unless its program ignores extra arguments",
        },
      )
    const sign = [...Command, ...Args].find((word) => operator.test(word))
    if (sign && !/\b(eval|\$[@*])|-exec\b/.test(commandOf(container)))
      yield fault(
        "command",
        `the command of ${them} has ${sign}, and no shell to interpret it`,
        "wrap the command in sh -c '...'",
        {
          condition:
            known.hasCheck === undefined && Command.length === 0
              ? "unless the image's entrypoint passes it to one"
              : undefined,
        },
      )
    // A check with an alternative may pass without its first program.
    const programs = /\|\|(?!\s*exit)/.test(check) ? [] : programsIn(check)
    const missing = programs.find((name) => missingClients(Image).includes(name))
    const isAdded =
      /\b(apk|apt|apt-get)\b/.test(commandOf(container)) ||
      container.Mounts?.some(({ Target }) => Target?.endsWith(`/${missing}`))
    if (missing && !isAdded) yield fault("healthcheck", `${failing}: the image does not contain ${missing}`)
    const config = source.files.map(({ text }) => text).join("\n")
    const isIpv4 = bindsCheckedPortToIpv4(container) || (/\blisten\s+\d/.test(config) && !config.includes("[::]"))
    const onAlpine = isIpv4 ? undefined : "unless your config also listens on IPv6"
    const isAlpine = tagOf(Image).includes("alpine")
    if (
      programs.includes("wget") &&
      /\blocalhost\b/.test(check) &&
      (isIpv4
        ? isAlpine || known.hasCheck === undefined
        : isAlpine && known.resolvesOnce && config === "" && container.Mounts?.length)
    )
      yield fault(
        "healthcheck",
        failing,
        "Alpine's wget connects to localhost over IPv6, and the server listens only on IPv4: use 127.0.0.1",
        {
          condition: isAlpine ? onAlpine : "if the image is based on Alpine",
          proposal: { edits: [replacement(service, "healthcheck", "localhost", "127.0.0.1")] },
        },
      )
  },
)

/**
 * Whether a container's settings bind 0.0.0.0 for the port of its health check. Binding it for another port does not
 * count.
 */
function bindsCheckedPortToIpv4(container: ContainerSpec): boolean {
  const settings = settingsOf(container)
  if (!settings.includes("0.0.0.0")) return false
  const inline = [...settings.matchAll(/(?:0\.0\.0\.0:|--port[= ])(\d+)/g)].map(([, port]) => port)
  // A variable such as APP_HOST=0.0.0.0 binds the port in APP_PORT.
  const paired = [...settings.matchAll(/^(\w*?)(?:HOST(?:NAME)?|BIND|ADDR(?:ESS)?)=0\.0\.0\.0$/gm)].flatMap(
    ([, prefix]) => variableOf(container, `${prefix}PORT`) || [],
  )
  const ports = [...inline, ...paired]
  const checked = /\blocalhost:(\d+)/.exec(checkOf(container))?.[1]
  return checked === undefined || ports.length === 0 || ports.includes(checked)
}

const secretPath = /^([\w.-]+)=(\/run\/secrets\/[\w.-]+)$/

export const missingSetting = faultRule(
  {
    id: "missing-setting",
    severity: "cannot-work",
    explainsFailedStart: true,
    page: {
      title: "A required variable or secret is missing",
      scenario:
        "The official images of several databases exit at their first start without a password. A variable may also name a file in `/run/secrets` that the service is not given.",
      remedy: "Set the variable, or list the secret under the service's `secrets`.",
      example: "services: { app: { image: postgres:16 } }",
    },
  },
  function* ({ service, before, file, stack, as }) {
    const { container, known, source, data } = service
    const { Env = [], Secrets = [], Configs = [], Mounts = [] } = container
    const isInitialized = before !== undefined && data.length > 0
    if (
      known.needs &&
      !known.needs.pattern.test(Env.join("\n")) &&
      !source.hasUnknownEnv &&
      !container.Command &&
      !isInitialized &&
      file.sources
    )
      yield fault("environment", `${them} will exit at the first start: ${known.needs.name} is not set`, undefined, {
        condition: data.length > 0 && as !== "compose" ? "unless its volume already has a database" : undefined,
      })
    if (
      known.login === "MYSQL" &&
      variableOf(container, "MYSQL_USER") === "root" &&
      /mysql/.test(container.Image ?? "")
    )
      yield fault("environment.MYSQL_USER", `${them} will exit at the first start: MYSQL_USER must not be root`)
    const given = [...Secrets, ...Configs].map(({ File }) => File?.Name.replace(/^(?!\/)/, "/run/secrets/"))
    for (const [pair, name, path = ""] of Env.flatMap((one) => [secretPath.exec(one) ?? []])) {
      if (
        !pair ||
        given.includes(path) ||
        Mounts.some(({ Target = "" }) => path.startsWith(Target)) ||
        path.includes("unset-")
      )
        continue
      const isShared = stack.some((other) => other !== service && other.container.Env?.includes(pair))
      yield fault(
        `environment.${name}`,
        `${name} of ${them} names a secret that the service is not given`,
        "list it under the service's secrets, with that name as its target",
        {
          condition: isShared ? `if it uses ${name}` : undefined,
        },
      )
    }
  },
)

export const wrongValue = faultRule(
  {
    id: "wrong-value",
    severity: "cannot-work",
    page: {
      title: "A variable does not get the value that was meant",
      scenario:
        "Docker does not replace a secret's path by its contents, or remove quotes from `NAME=\"value\"`. It does replace `$NAME` in the file, from your shell and not from the container. A client's user, password and database must match those of its server.",
      remedy: "Use the `_FILE` variable, remove the quotes, or write `$$`.",
      example:
        "services: { app: { image: shop/api, environment: { DB_PASSWORD: /run/secrets/db }, secrets: [db] } }, secrets: { db: { external: true } }",
    },
  },
  function* (subject) {
    const { service, file } = subject
    const { container, source, known } = service
    for (const pair of container.Env ?? []) {
      const [name = ""] = pair.split("=")
      const key = `environment.${name}`
      if (
        secretPath.test(pair) &&
        !/FILE|PATH|DIR|CERT|CRT|_CA\b|PEM|CREDENTIALS|CONF|LOCATION|STORE$|(SSL|TLS|SSH|PRIVATE|PUBLIC)_?KEY|SECRET_NAME/i.test(
          name,
        )
      ) {
        const isSure = known.login !== undefined && name.startsWith(known.login)
        const onlyIf = isSure
          ? ["its data folder is still empty, or you also change the value in the database"]
          : [`the image reads ${name}_FILE`]
        yield fault(
          key,
          `${them} will use the path of a secret as the value of ${name}`,
          `many images read the file if the variable is named ${name}_FILE`,
          {
            condition: isSure ? undefined : "unless the program expects a path there",
            proposal: { edits: [replacement(service, key, name, `${name}_FILE`)], onlyIf },
          },
        )
      }
      if (/^[^=]+=(["'])[^"']+\1$/.test(pair) && !/OPTS|ARGS|OPTIONS|FLAGS/.test(name))
        yield fault(key, `the quotes in ${name} of ${them} become part of its value`, undefined, {
          condition: "unless the program removes them",
        })
    }
    for (const name of source.withoutValue)
      yield fault("environment", `${name} of ${them} is not set: a list needs ${name}=value, without a colon`)
    for (const { path, text, node } of source.templates) {
      if (/(?<!\$)\$(apr1|2[aby]|argon2\w*)\$(?!\$)/.test(text))
        yield fault(
          path,
          `a password hash of ${them} is damaged: Docker reads its $ signs as variables`,
          "write each $ as $$",
        )
      for (const { name, default: fallback } of variablesOf(node).values()) {
        if ((file.unreadValue?.(name) ?? fallback) !== fallback)
          yield fault(
            path,
            `${them} will not get $${name} from .env: a stack does not read that file`,
            "export its variables before you rehearse and deploy, or use drydock stack deploy --compat spec",
          )
      }
      const lost = [...variablesOf(node).values()].find(
        ({ name, default: fallback }) =>
          fallback === "" &&
          file.isSet?.(name) === false &&
          variableOf(container, name) &&
          /^(command|entrypoint|healthcheck)/.test(path),
      )
      if (lost)
        yield fault(
          path,
          `$${lost.name} in the ${path.split(".")[0]} of ${them} is empty: it comes from your shell, not from the container`,
          `write $$${lost.name}`,
          {
            condition: "unless you also set it when you deploy",
          },
        )
    }
    yield* loginFaults(subject)
  },
)

export const unwritableFolder = faultRule(
  {
    id: "unwritable-folder",
    severity: "cannot-work",
    page: {
      title: "A server may not be allowed to write to its data folder",
      scenario:
        "The image does not run as root, and a folder from the host keeps its owner. Docker creates a missing folder for root.",
      remedy: "Change the folder's owner, or use a named volume.",
      example: "services: { app: { image: grafana/grafana:11.2.0, volumes: ['/srv/grafana:/var/lib/grafana'] } }",
    },
  },
  function* ({ service: { known, container, data } }) {
    const mount = data.find(({ kind, target }) => kind === "folder" && target.startsWith(known.data ?? "/bitnami"))
    if (mount && known.uid !== undefined && !container.User)
      yield fault("volumes", `${them} cannot write to ${mount.target}`, undefined, {
        condition: `unless the host folder is writable for user ${known.uid}`,
      })
  },
)

export const staleFiles = faultRule(
  {
    id: "stale-files",
    severity: "cannot-work",
    page: {
      title: "A volume hides the files of new releases",
      scenario:
        "Docker copies an image's files into a volume only while that is empty. Later releases run the first one's code.",
      remedy: "Mount volumes only where the program writes data.",
      example: "services: { app: { image: shop/api, volumes: ['code:/app'] } }, volumes: { code: {} }",
    },
  },
  function* ({ service: { known, container } }) {
    const code =
      /^\/(app|code|(usr\/)?src(\/app)?|var\/www(\/html)?|usr\/share\/nginx\/html|.*\/(dist|build|node_modules|vendor))\/?$/
    const mount = container.Mounts?.find((one) => useOf(one).isVolume && one.Source && code.test(one.Target ?? ""))
    if (mount && known.hasCheck === undefined)
      yield fault(
        "volumes",
        `a new release of ${them} keeps the old files in ${mount.Target}: a volume is filled from the image only once`,
        undefined,
        { condition: "which matters if the image has files there" },
      )
  },
)
