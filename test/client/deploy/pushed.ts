import { hashSync } from "bcryptjs"
import { expect } from "vitest"
import { Checkout } from "./project.ts"

export const tag = "manager1:5000/app:latest"
export const app = { image: tag, restart: "always", stop_signal: "SIGKILL" }
export const onWorker = { placement: { constraints: ["node.role==worker"] } }

/** A project whose services `web` and `worker` share an image in a registry. Only `web` has a volume. */
export class Pushed extends Checkout {
  async startRegistry(access: "public" | "private"): Promise<void> {
    this.write("registry/users", `ci:${hashSync("secret", 4)}\n`)
    const auth = "ENV REGISTRY_AUTH=htpasswd REGISTRY_AUTH_HTPASSWD_REALM=r REGISTRY_AUTH_HTPASSWD_PATH=/users"
    this.write("registry/Dockerfile", `FROM registry:2\nCOPY users /users\n${access === "private" ? auth : ""}\n`)
    await this.succeeds("build", "-t", "mine", `${this.folder}/registry`)
    await this.succeeds("run", "-d", "--name", "registry", "-p", "5000:5000", "mine")
    this.write("config.json", JSON.stringify({ auths: { "manager1:5000": { auth: btoa("ci:secret") } } }))
  }

  async push(version: string, instruction = ""): Promise<void> {
    this.write("app/Dockerfile", `FROM alpine\nENV VERSION=${version}\n${instruction}\nCMD ["sleep", "1d"]\n`)
    await this.succeeds("build", "-t", tag, `${this.folder}/app`)
    await this.succeeds("push", tag)
  }

  async succeeds(...args: ReadonlyArray<string>): Promise<void> {
    const { code, text } = await this.run(...args)
    expect(code, text).toBe(0)
  }

  versions(): string {
    return ["web", "worker"].map((service) => this.shell(service, "echo $VERSION")).join(" ")
  }

  /** Answers the manager's lookups of tags in the registry's place. */
  answerLookups(status: number, message: string, which: "all" | "anonymous"): void {
    this.intercept = async (request, send) => {
      const isChosen = which === "all" || !request.headers.has("X-Registry-Auth")
      return request.url.includes("/distribution/") && isChosen ? Response.json({ message }, { status }) : send()
    }
  }
}
