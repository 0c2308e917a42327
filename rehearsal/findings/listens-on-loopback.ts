import { commandOf } from "../../core/model/container-texts.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { settingsOf } from "../stack/known-images.ts"
import { sharesNetwork } from "../stack/profile.ts"
import { fault, faultRule, replacement, them } from "./rule.ts"

export const listensOnLoopback = faultRule(
  {
    id: "listens-on-loopback",
    severity: "cannot-work",
    page: {
      title: "A server listens only on localhost",
      scenario:
        "Published ports and other services connect to the container's network address, where nothing listens. Many development servers default to 127.0.0.1.",
      remedy: remedies["listens-on-loopback"],
      example: "services: { app: { image: shop/api, command: 'serve --host 127.0.0.1', ports: ['80:8000'] } }",
    },
  },
  function* ({ service, stack }) {
    const { container, isCalled, mode } = service
    if (!isCalled || mode === "job" || /0\.0\.0\.0|\[::\]|[ =]:\d/.test(settingsOf(container))) return
    if (sharesNetwork(service, stack)) return
    const text = `nobody can reach ${them}: it listens only on localhost`
    const detail = "listen on 0.0.0.0 instead"
    // In a chain of commands, only the last is the server.
    const command = commandOf(container).split(/&&|;/).at(-1) ?? ""
    const [, host] =
      /(?:--(?:host|bind|bind_ip|listen|address)|\s-[bS]|runserver)[= ](127\.0\.0\.1|localhost)\b/.exec(command) ?? []
    const variable =
      /^(HOST|\w*(?:BIND|LISTEN)(?:_ADDR(?:ESS)?|_HOST)?|ASPNETCORE_URLS|SERVER_ADDRESS)=(?:http:\/\/)?(?:127\.0\.0\.1|localhost)\b/m.exec(
        settingsOf(container),
      )?.[1]
    const server =
      /\b(uvicorn|gunicorn|flask run|runserver|artisan serve|ng serve|vite)\b(?!.*(--host|--bind|-b |-c |--config|build))/.exec(
        command,
      )?.[1]
    if (host)
      yield fault("command", text, detail, {
        proposal: {
          edits: [replacement(service, "command", host, "0.0.0.0")],
          onlyIf: ["everything on its networks may connect to it"],
        },
      })
    if (variable)
      yield fault(`environment.${variable}`, text, detail, { condition: `if ${variable} is the address that it binds` })
    if (server)
      yield fault("command", text, detail, { condition: `unless a config file changes the default of ${server}` })
  },
)
