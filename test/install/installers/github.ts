import { once } from "node:events"
import { readFileSync } from "node:fs"
import { createServer, type IncomingMessage } from "node:http"
import type { AddressInfo } from "node:net"
import { basename } from "node:path"
import { text } from "node:stream/consumers"
import { drydockVersion } from "../../../core/version.ts"
import { released } from "../testbed.ts"

export interface IssueComment {
  readonly id: number
  readonly user: { readonly type: "Bot" | "User" }
  body: string
}

/** What the action uses of GitHub: the release of maker/drydock, and the comments on pull request 7 of user/shop. */
export class FakeGitHub {
  readonly token = "token-of-the-workflow"
  readonly comments: Array<IssueComment> = []
  readonly assets = new Map(
    [released(".tgz"), released("SHA256SUMS")].map((path) => [basename(path), readFileSync(path)]),
  )
  readonly #server = createServer(async (request, response) => {
    const answer = this.#answer(request, await text(request))
    if (typeof answer === "number") response.writeHead(answer).end("{}")
    else response.end(Buffer.isBuffer(answer) ? answer : JSON.stringify(answer))
  })

  async start(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening")
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  stop(): void {
    this.#server.close()
  }

  comment(type: "Bot" | "User", body: string): IssueComment {
    const comment = { id: this.comments.length, user: { type }, body }
    this.comments.push(comment)
    return comment
  }

  #answer({ method, url = "", headers }: IncomingMessage, body: string): object | number {
    const { pathname, searchParams } = new URL(url, this.url)
    const last = basename(pathname)
    if (pathname === `/maker/drydock/releases/download/v${drydockVersion}/${last}`) return this.assets.get(last) ?? 404
    if (headers.authorization !== `Bearer ${this.token}` || pathname === "/user") return 403
    switch (`${method} ${pathname}`) {
      case "GET /repos/user/shop/issues/7/comments": {
        const [page, size] = [Number(searchParams.get("page")), Number(searchParams.get("per_page"))]
        return this.comments.slice((page - 1) * size, page * size)
      }
      case "POST /repos/user/shop/issues/7/comments":
        return this.comment("Bot", JSON.parse(body).body)
      case `PATCH /repos/user/shop/issues/comments/${last}`:
        return Object.assign(this.comments[Number(last)] ?? {}, JSON.parse(body))
      default:
        return 404
    }
  }
}
