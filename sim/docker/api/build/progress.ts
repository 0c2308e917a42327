import type { Build } from "./build.ts"

const short = (id: string): string => id.replace(/^sha256:/, "").slice(0, 12)

/** The classic builder's progress stream: JSON objects with the text that clients print. */
export function progressOf(say: (line: object) => void): Build["tell"] {
  const stream = (text: string): void => say({ stream: text })
  return (event) => {
    switch (event.type) {
      case "step":
        stream(`Step ${event.number}/${event.total} : ${event.source}`)
        stream("\n")
        return
      case "pulling":
        say({
          status: `Pulling from ${/^[^/]+$/.test(event.image) ? "library/" : ""}${event.image.replace(/:[^:/]*$/, "")}`,
          id: event.image.replace(/^.*:/, ""),
        })
        say({ status: `Status: Downloaded newer image for ${event.image}` })
        return
      case "triggers":
        stream(`# Executing ${event.count} build trigger${event.count === 1 ? "" : "s"}\n`)
        return
      case "cached":
        stream(" ---> Using cache\n")
        return
      case "running":
        stream(` ---> Running in ${short(event.containerId)}\n`)
        return
      case "removed":
        stream(` ---> Removed intermediate container ${short(event.containerId)}\n`)
        return
      case "image":
        stream(` ---> ${short(event.id)}\n`)
        return
      case "output":
        // Errors are red.
        for (const line of Buffer.from(event.data, "latin1")
          .toString("utf8")
          .split(/(?<=\n)/))
          stream(event.stream === "stderr" ? `\u001b[91m${line}\u001b[0m` : line)
    }
  }
}
