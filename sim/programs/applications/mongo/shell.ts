import { type Application, text } from "../../../docker/engine/containers/application.ts"
import { documentOf } from "./bson.ts"
import { replyOf, runCommand } from "./commands.ts"

/** It has a blank, so that no HTTP request has it. */
export const mongoMethod = "MONGO SHELL"

/** MongoDB for its shell, which needs no wire protocol: commands and replies are JSON. */
export const mongo: Application = ({ method, body = "" }, host) => {
  if (method !== mongoMethod)
    return text("It looks like you are trying to access MongoDB over HTTP on the native driver port.\n")
  const reply = replyOf(() => {
    const request = documentOf(JSON.parse(body))
    return "ping" in request ? {} : runCommand(host, request)
  })
  return text(JSON.stringify(reply, (_, value) => (typeof value === "bigint" ? Number(value) : value)))
}
