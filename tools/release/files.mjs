// Files and archives that are the same whoever makes them, and when.
import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { basename, dirname } from "node:path"

/** What the maker of a release can mend. It is shown without a stack trace. */
export class ReleaseError extends Error {}

/** Runs a program and returns what it prints. */
export function run(command, args, options = {}) {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    encoding: "utf8",
    maxBuffer: 2 ** 26,
    ...options,
  })
  if (status !== 0) throw new ReleaseError(`${command} ${args.join(" ")} failed: ${error?.message ?? stderr}`)
  return stdout
}

export function write(path, content) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}

export function link(target, path) {
  mkdirSync(dirname(path), { recursive: true })
  symlinkSync(target, path)
}

export const copy = (from, to) => cpSync(from, to, { recursive: true, verbatimSymlinks: true })

/** Gives all files in a folder the time of the commit, and modes that no umask has a part in. */
export function normalise(folder, { epoch }) {
  run("chmod", ["-R", "u=rwX,go=rX,a-s", folder])
  run("find", [folder, "-exec", "touch", "--no-dereference", `--date=@${epoch}`, "{}", "+"])
}

export function tarball(folder, file, release) {
  normalise(folder, release)
  run("tar", [
    ...["--create", "--format=ustar", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"],
    `--use-compress-program=gzip --no-name ${release.fast ? "--fast" : "--best"}`,
    ...["--file", file, "--directory", dirname(folder), basename(folder)],
  ])
}
