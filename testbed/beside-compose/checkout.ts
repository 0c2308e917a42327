// What the user does to a project's folder, and how they answer a deploy's questions about it.
import { execFileSync } from "node:child_process"
import { lchownSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { builtFile, composeFile } from "./compose-file.ts"
import { hasMount, mountKinds, type Project } from "./project.ts"
import type { Step } from "./steps.ts"

/** The content of every file that git ignores. */
export const localText = "only on this machine"

/** The user who owns the files, and `app` in the images. */
export const owner = 1000

export function editCheckout(folder: string, project: Project, step: Step): void {
  if (step === "first deploy") create(folder, project)
  if (step === "changed variable") write(folder, "compose.yaml", composeFile(project, 2))
  if (step === "changed files") changeFiles(folder, project)
  if (step === "next release") checkOut(folder, project, 3, "third version")
  if (step === "rollback") checkOut(folder, project, 2, "second version")
}

function checkOut(folder: string, project: Project, release: number, text: string): void {
  write(folder, "compose.yaml", composeFile(project, release))
  const paths = ["token", "site/index", ...builtPaths(project)]
  for (const path of paths) write(folder, path, text)
  if (project.git === "committed") commit(folder, paths)
}

const builtPaths = ({ isBuilt }: Project): ReadonlyArray<string> => (isBuilt ? ["image/version"] : [])

function create(folder: string, project: Project): void {
  write(folder, "compose.yaml", composeFile(project, 1))
  write(folder, ".gitignore", "/local\n/missing\n/device\nlogs\nnode_modules\n*.local")
  for (const path of ["app.conf", "token", "site/index", "site/notes", "site/old", `site/${project.oddName}`])
    write(folder, path, "first version")
  for (const path of builtPaths(project)) write(folder, path, "first version")
  if (project.isBuilt)
    write(folder, "image/Dockerfile", `FROM local/${project.services[0]?.image}\nCOPY version ${builtFile}`)
  write(folder, "site/uploads/.gitkeep", "")
  write(folder, "site/key", "private", 0o600)
  write(folder, "site/run", "#!/bin/sh", 0o755)
  symlinkSync("index", join(folder, "site/link"))

  for (const path of ["empty", "device", "site/node_modules"]) {
    mkdirSync(join(folder, path))
    giveToOwner(folder, path)
  }
  write(folder, "site/settings.local", localText)
  if (hasMount(project.services, "localData")) write(folder, "local/rows", localText)

  if (project.git !== "no repository") git(folder, "init")
  if (project.git === "committed") commit(folder, ["."])
  write(folder, "site/untracked", "first version")
}

function changeFiles(folder: string, project: Project): void {
  const paths = [
    "app.conf",
    "token",
    "site/index",
    "site/new/page",
    "site/uploads/logo",
    "empty/added",
    ...builtPaths(project),
  ]
  for (const path of paths) write(folder, path, "second version")
  rmSync(join(folder, "site/old"))
  if (project.git === "committed") commit(folder, [...paths, "site/old"])
}

/** Writes in place, so that a container that mounts the file sees the change. */
function write(folder: string, path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), `${text}\n`, { mode })
  giveToOwner(folder, path)
}

/** The project's folder itself keeps its owner: git refuses another user's repository. */
function giveToOwner(folder: string, path: string): void {
  if (process.getuid?.() !== 0) return
  for (let part = path; part !== "."; part = dirname(part)) lchownSync(join(folder, part), owner, owner)
}

function commit(folder: string, paths: ReadonlyArray<string>): void {
  git(folder, "add", "--", ...paths)
  git(folder, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--message", "Change files")
}

function git(cwd: string, ...args: ReadonlyArray<string>): void {
  // Without the caller's settings, or the GIT_DIR of a hook.
  execFileSync("git", args, { cwd, env: { PATH: process.env.PATH }, stdio: "pipe" })
}

/** The flags with which the user uploads files that git does not track. */
export function uploadFlags({ services, uploadsLocalData, git }: Project, step: Step): ReadonlyArray<string> {
  // Without this, a folder that was empty stays a volume, and the plan names the flag.
  const wereEmpty = (["emptyFolder", "innerFolder"] as const).filter((kind) => hasMount(services, kind))
  if (step === "changed files" && git !== "committed")
    return wereEmpty.map((kind) => `--path=${mountKinds[kind].source}=ship`)
  if (step !== "first deploy") return []

  const choices = [
    ["folder", "all"],
    ["wholeProject", "all"],
    ["localData", "seed"],
  ] as const
  return choices
    .filter(([kind]) => uploadsLocalData && hasMount(services, kind))
    .map(([kind, choice]) => `--path=${mountKinds[kind].source}=${choice}`)
}

/** Follows the advice of a refusal, where it offers what the user means: to ship files, and to start data empty. */
export function answersTo(refusal: string): ReadonlyArray<string> {
  const files = [".", "./site", "./site/uploads", "./app.conf", "./empty"].map((path) => `${path}=ship`)
  const data = ["./local", "./missing", "./device"].map((path) => `${path}=empty`)
  return [...files, ...data]
    .filter((answer) => refusal.includes(`--path ${answer}`))
    .map((answer) => `--path=${answer}`)
}
