import { spawnSync } from "node:child_process"
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../testbed/dockerd.ts"
import { hang_ms } from "../support/eventually.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

describe.skipIf(missingDockerd() !== undefined)("drydock beside docker, on a real engine", () => {
  let engine: Dockerd

  beforeAll(async () => {
    mustBeBuilt()
    engine = await startDockerd()
    await engine.docker("run", "-d", "--name", "box", "--network", "none", "busybox", "sleep", "100000")
    const files = {
      "app/Dockerfile": "FROM busybox\nARG A=default\nARG B=default\nCOPY . /app\nENV AB=$A-$B\n",
      "app/.dockerignore": "ignored\n",
      "app/kept": "kept\n",
      "app/ignored": "",
      "fails/Dockerfile": "FROM busybox\nRUN echo why; exit 9\n",
      Outside: "FROM busybox\nCOPY . /app\n",
    }
    for (const folder of ["app", "fails", "empty"]) mkdirSync(join(engine.folder, folder))
    for (const [name, text] of Object.entries(files)) writeFileSync(join(engine.folder, name), text)
    symlinkSync("app/kept", join(engine.folder, "link"))
  })
  afterAll(() => engine?.stop())

  /** Runs a shell script in which `d` is one of the two commands. */
  function run(program: "docker" | "drydock", script: string) {
    const d = program === "docker" ? "docker" : `'${process.execPath}' '${main}'`
    const env = {
      ...process.env,
      DOCKER_HOST: `unix://${engine.socketPath}`,
      DOCKER_CONFIG: engine.folder,
      DOCKER_BUILDKIT: "0",
    }
    const options = { env, cwd: engine.folder, encoding: "utf8", timeout: hang_ms } as const
    const { status, stdout, stderr } = spawnSync("sh", ["-c", `d() { ${d} "$@"; }; ${script}`], options)
    const normal = (text: string): string =>
      text
        .replace(/^DEPRECATED: The legacy builder.*?\n\n/gms, "")
        .replace(/^Sending build context.*?\n/gms, "")
        .replace(/\b[0-9a-f]{64}\b|\b[0-9a-f]{12}\b/g, "ID")
        .replace(/drydock(?=:| run)/g, "docker")
    return { status, stdout: normal(stdout), stderr: normal(stderr) }
  }

  const quick = "--rm --network none"
  const settings = [
    "-e A=b -u 7 -w /tmp -h name -l k=v -i --entrypoint '' --init --read-only --restart on-failure:2 --cpus 0.5 -m 64m",
    "-p 127.0.0.1:18080:80 --expose 90 -v ./app:/app:ro -v /anonymous --tmpfs /t:size=1m --mount type=tmpfs,dst=/m",
    "--cap-add NET_ADMIN --add-host a:10.0.0.1 --ulimit nofile=99:100 --health-cmd true --stop-timeout 3",
  ].join(" ")
  const shown = [
    "{{json .Config}} {{with .HostConfig}}{{json .Binds}} {{json .PortBindings}} {{json .RestartPolicy}} {{.NanoCpus}}",
    "{{.Memory}} {{.Init}} {{.ReadonlyRootfs}} {{json .Tmpfs}} {{json .Mounts}} {{json .CapAdd}} {{json .ExtraHosts}}",
    "{{json .Ulimits}}{{end}}",
  ].join(" ")

  it.each([
    `echo in | d run ${quick} -i busybox sh -c 'cat; echo err >&2; exit 7'`,
    `d run ${quick} busybox nosuch; echo $?; d run ${quick} busybox /etc`,
    `d run -d --name made ${settings} busybox sleep 1000; docker inspect -f '${shown}' made; docker rm -fv made`,
    "d run --name box busybox; echo $?; d run --pull never nosuch; echo $?; d run UPPER; echo $?; d run -it busybox",
    "d run --rm --restart always busybox; echo $?; d run --restart on-failure:x busybox; echo $?; d run --pull x busybox",
    "echo in | d exec -i box sh -c 'cat; exit 3'; echo $?; d exec box nosuch; echo $?; d exec -it box sh",
    "d stats --no-stream --format '{{.Container}} {{.ID}} {{.Name}} {{.PIDs}} {{.NetIO}}'",
    "d tag busybox other:1; docker rmi other:1; d tag nosuch a; echo $?; d tag busybox UPPER",
    "d push 127.0.0.1:1/nosuch; echo $?; d push -a a:1; echo $?; d push UPPER",
    "d cp app box:/c; d cp -L link box:/c/l; d cp link box:/c/s; d cp box:/c - | tar t | sort; docker exec box rm -r /c",
    "tar c app/kept | d cp - box:/bin; d cp box:/bin/app back; cat back/kept; rm -r back; tar c link | d cp - box:/no",
    "d cp box:/nosuch x; echo $?; d cp nosuch:/a x; echo $?; d cp app nosuch:/a; echo $?; d cp a b; d cp box:/a box:/b",
    `B=env d build --no-cache -t built -t built:2 --build-arg A --build-arg B app; docker run ${quick} built sh -c 'echo $AB; ls -A /app'`,
    `docker run ${quick} $(d build -q -f Outside app) ls /app; echo FROM busybox | d build -q -`,
    "d build --network none fails; echo $?; d build -q --network none fails; echo $?; d build nosuch; d build empty",
  ])("%s", (script) => {
    expect(run("drydock", script)).toEqual(run("docker", script))
  })

  it("builds with BuildKit where buildx is installed", () => {
    const script = "unset DOCKER_BUILDKIT; d build --progress plain -t kit --secret id=a,src=app/kept app"
    expect(run("drydock", script)).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("docker.io/library/kit"),
    })
  })

  it("keeps a Dockerfile from elsewhere out of the image", () => {
    const { stdout } = run("drydock", `docker run ${quick} $(d build -q -f - fails <Outside) ls -A /app`)
    expect(stdout).toBe("Dockerfile\n")
  })

  it.each([
    "run --gpus all busybox",
    "run --network name=a,alias=b busybox",
    "build --secret id=a app",
    "push --platform a b",
  ])("refuses %s, which it does not implement", (line) => {
    expect(run("drydock", `d ${line}`)).toMatchObject({ stdout: "", stderr: expect.stringMatching(/--\w+/) })
  })
})
