// The container image, as a file for `docker load`.
import { spawnSync } from "node:child_process"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { makeArchive } from "./archive.mjs"
import { copy, gzipOptions, ReleaseError, run } from "./files.mjs"

export function makeImage(release) {
  if (spawnSync("docker", ["version"]).status !== 0) {
    throw new ReleaseError(`the image needs a Docker engine, and none answers. The other parts are in ${release.out}`)
  }
  const context = join(release.work, "image")
  mkdirSync(join(context, "release"), { recursive: true })
  for (const path of ["Dockerfile", "packaging/entrypoint.sh"]) copy(path, join(context, path))
  makeArchive({ ...release, out: join(context, "release"), fast: true })
  const name = `drydock:${release.version}`
  run("docker", [
    ...["buildx", "build", "--load", "--provenance=false", "--tag", name],
    ...["--label", `org.opencontainers.image.version=${release.version}`],
    ...["--build-arg", `SOURCE_DATE_EPOCH=${release.epoch}`],
    ...(release.base === undefined ? [] : ["--build-arg", `BASE=${release.base}`]),
    context,
  ])
  const file = `${release.prefix}-image-${process.arch}.tar`
  run("docker", ["save", "--output", file, name])
  run("chmod", ["644", file])
  run("gzip", [...gzipOptions(release), file])
}
