import * as Effect from "effect/Effect"
import { bytesOf } from "../../../core/files/bytes.ts"
import { userland } from "../userland.ts"
import type { LocalEngine } from "./local-engine.ts"

const script_max = 10_000

/** Gives a new container the packages of this computer that it needs: those of the projects that it mounts, and those that its command installs. */
export const providePackages = Effect.fnUntraced(function* (engine: LocalEngine, containerId: string) {
  const { hostFolders } = engine
  const made = engine.containers().find(({ Id }) => Id === containerId)
  if (made === undefined || hostFolders === undefined) return
  const { cacheFolder, installedIn, installsPackages, offerFor } = userland().npm
  const files = engine.files(made)
  const { Dir, Mounts = [] } = made.Request.spec.ContainerSpec ?? {}
  const directory = Dir || made.Defaults?.WorkingDir || "/"
  const extract = (path: string, archive: string) => {
    // Packages may be private, so they are guarded like mounted folders.
    if (archive === "" || hostFolders.hasAnonymousClients) return Effect.void
    hostFolders.areMounted = true
    return engine.request({ op: "extract", containerId, path, archive })
  }
  for (const { Type, Source = "", Target = "", ReadOnly } of Mounts) {
    const inside = directory.startsWith(`${Target}/`) ? [directory.slice(Target.length)] : []
    for (const folder of Type === "bind" ? ["", ...inside] : []) {
      const project = bytesOf(Target + folder)
      const modules = `${project}/node_modules`
      const isHidden = Mounts.some((other) => other.Target?.replace(/\/$/, "") === `${Target}${folder}/node_modules`)
      if (!isHidden && !folder.includes("..") && files.find(modules, false)?.type === "folder")
        // Node finds packages above a project, too.
        yield* extract(ReadOnly ? "/" : Target + folder, yield* installedIn(Source + folder, files, project))
    }
  }
  const words = made.Argv.join(" ")
  const scripts = (words.match(/\S+\.sh\b/g) ?? []).map((name) => {
    const script = files.find(bytesOf(name.startsWith("/") ? name : `${directory}/${name}`))
    return script?.type === "file" ? script.data.slice(0, script_max) : ""
  })
  const command = [words, ...scripts].join("\n")
  if (installsPackages(command))
    yield* extract("/", yield* offerFor(command, files, bytesOf(directory), `${cacheFolder.slice(1)}/`))
})
