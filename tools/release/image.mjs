// The container image, as a file for `docker load`.
import { spawnSync } from "node:child_process"
import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { makeArchive } from "./archive.mjs"
import { copy, ReleaseError, run, tarball } from "./files.mjs"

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
    ...["--platform", `linux/${release.architecture.debian}`],
    ...["--label", `org.opencontainers.image.version=${release.version}`],
    ...["--build-arg", `SOURCE_DATE_EPOCH=${release.epoch}`],
    ...(release.base === undefined ? [] : ["--build-arg", `BASE=${release.base}`]),
    context,
  ])
  // Packed again, since `docker save` gives its files the present time.
  const saved = join(release.work, "saved")
  mkdirSync(saved)
  run("docker", ["save", "--output", `${saved}.tar`, name])
  run("tar", ["-xf", `${saved}.tar`, "-C", saved])
  tarball(`${saved}/.`, `${release.prefix}-image-${release.architecture.node}.tar.gz`, release)
}
