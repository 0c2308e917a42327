import assert from "node:assert/strict"
import { readdirSync, readFileSync } from "node:fs"
import { afterAll, describe, expect, it, onTestFailed } from "vitest"
import { Cluster } from "../../sim/index.ts"
import { readLink } from "../../sim/session/read-link.ts"
import { pictureOf } from "../../web/cluster/cluster-picture.ts"
import { narration } from "../../web/cluster/narration.ts"
import { beginStep, clusterOf, goalOf, goesOnAt, isDone, leaveStep, readLesson } from "../../web/lessons/lesson.ts"
import { contents } from "../../web/page/contents.ts"
import { until } from "../support/eventually.ts"
import { misses } from "./lessons/misses.ts"
import { buildWorkbench, type Visit } from "./workbench.ts"

const { visit, reopen, remove } = await buildWorkbench()
afterAll(remove)

const example = { "docker-stack.yml": readFileSync("examples/voting-app.yml", "utf8") }
const deploy = "docker stack deploy -d -c docker-stack.yml shop"

async function holds(until: string, { workbench, scene }: Visit): Promise<boolean> {
  await workbench.setGoal({ at: -1, until })
  return scene().verdict?.isReached === true
}

async function shop(): Promise<Visit> {
  const page = await visit({}, example)
  await page.workbench.deploy(deploy)
  await until(() => holds("the stack shop runs", page))
  return page
}

function runTest(text: string): void {
  expect(text).toContain("  assert.")
  new Function("assert", "test", "Cluster", text.replace(/^import .*$/gm, ""))(
    assert,
    (_: string, run: () => void) => run(),
    Cluster,
  )
}

describe("a lesson", () => {
  const lessons = Object.values(contents)
    .flat()
    .filter(({ address }) => address.startsWith("#lesson="))

  it("is in the menu", () => {
    expect(lessons.map(({ name }) => `${name}.md`).sort()).toEqual(readdirSync("web/lessons/texts").sort())
  })

  it.each(lessons)(
    "is done by its commands, not by a failed one or a near miss, and its run is a test that passes: $name",
    async ({ name, title }) => {
      const lesson = readLesson(name, readFileSync(`web/lessons/texts/${name}.md`, "utf8"))
      expect(lesson.title).toBe(title)
      const { workbench, scene, enter, printed } = await (lesson.machines
        ? visit(clusterOf(lesson), { ...example, ...lesson.files })
        : shop())
      let progress = beginStep(0, scene())
      onTestFailed(() => console.log(name, progress, printed()))
      const run = (line: string) => enter(line.replace("sleep 1", "sleep 0.1"))
      for (const [at, step] of lesson.steps.entries()) {
        expect(step.text.join("")).not.toBe("")
        progress = beginStep(at, scene(), leaveStep(lesson, scene(), progress))
        await workbench.setGoal(goalOf(lesson, progress))
        await workbench.setClock({ isHeld: step.holdsTime })

        const [failed, near, undo] = misses[name]?.[at] ?? []
        expect(failed === undefined, step.title).toBe(step.commands.length === 0)
        for (const line of failed && near ? [failed, near] : []) {
          await run(line)
          if (line === failed) expect(await enter("echo $?"), line).not.toBe("0\n")
          const settled = scene().now + (step.holdsTime ? 0 : 3_000)
          await until(() => scene().now >= settled)
          expect(isDone(lesson, scene(), progress), line).toBe(false)
        }
        if (undo) await run(undo)

        for (const line of step.commands) await run(line)
        await until(() => isDone(lesson, scene(), progress))
        if (step.commands.length === 0) expect(isDone(lesson, scene(), { at }), "after a skipped step").toBe(false)
      }
      runTest((await workbench.copy("passingTest")).copy)
    },
  )

  it("detects the uncommitted entry on the minority side of a partition, also after the majority has a new leader", async () => {
    const page = await visit({})
    const { workbench, enter, scene } = page
    await workbench.setClock({ isHeld: true })
    await enter("drydock machine cut $leader; docker -H $leader network create -d overlay solo &")
    const tops = () => pictureOf(scene().managers).members.map(({ log }) => log.at(-1)?.text)
    await until(() => tops().includes("network solo"))
    expect(tops().filter((text) => text === "network solo" || !text)).toHaveLength(1)
    await workbench.setClock({ isHeld: false })
    await until(() => holds("the winning side has a leader", page))
    expect(await holds("the losing side has a hollow entry", page)).toBe(true)
  })

  it("that asks for what cannot be checked says so", async () => {
    await expect(holds("pigs fly", await visit({}))).rejects.toThrow("this cannot be checked: pigs fly")
  })

  it("counts no task on a host that is down, also before the swarm has noticed", async () => {
    const page = await shop()
    await page.workbench.setClock({ isPaused: true })
    await page.enter("drydock machine crash worker1 worker2 worker3")
    expect(await holds("all services run", page)).toBe(false)
    expect(await holds("there are 0 workers", page)).toBe(true)
    expect(await holds("worker1 is empty", page)).toBe(false)
  })

  it("completes a step only by its command, not by an earlier state or an echo of it", async () => {
    const { scene, workbench, enter } = await visit({})
    const lesson = readLesson("a", "# A\n\n## B\n\n    docker node ls\n\nUntil: a manager leads\n")
    await workbench.setGoal(goalOf(lesson, { at: 0 }))
    for (const line of ["", "echo docker node ls", "docker --help", "docker node ls"]) {
      await enter(line)
      expect(isDone(lesson, scene(), { at: 0 }), line).toBe(line === "docker node ls")
    }
  })
})

it("a link goes on with a lesson's visit only where no command has to be done on top of it", () => {
  const finished = { isFinished: true }
  expect([undefined, 1, 2, 3].map((at) => goesOnAt(at, { at: 2, goal: 2 }))).toEqual([true, false, true, false])
  expect([3, 4].map((at) => goesOnAt(at, { at: 2, attempts: { 2: finished } }))).toEqual([true, false])
  expect(goesOnAt(3, { at: 2, attempts: { 2: finished, 3: finished } })).toBe(false)
  expect([undefined, 4].map((at) => goesOnAt(at, { at: 2, goal: 4 }))).toEqual([false, false])
})

it("the stage shows a job, and a service that has ended for good, as complete", async () => {
  const { enter, scene } = await visit({})
  await enter("docker service create -d --name job --mode replicated-job busybox true")
  await enter("docker service create -d --name once --restart-condition none busybox true")
  await until(() => scene().services.filter(({ state }) => state === "complete").length === 2)
  expect(scene().services).toMatchObject([0, 1].map(() => ({ done: 1, desired: 1, level: "good" })))
  expect(narration(scene())).not.toContain("task")
})

describe("the shell", () => {
  it("has pipes, lists, variables, redirections and files, also for docker", async () => {
    const { enter } = await visit({})
    expect(await enter("docker node ls | grep -c worker && echo yes || echo no")).toBe("3\nyes\n")
    expect(await enter("docker service rm none 2>/dev/null && echo yes; echo $?")).toBe("1\n")
    await enter("name=grüße; mkdir a; cd a; echo $name > text")
    expect(await enter("docker config create c text >id; docker config inspect --pretty $(cat id) | grep $name")).toBe(
      "grüße\n",
    )
    expect(await enter("echo piped | docker run -i --rm busybox cat 2>/dev/null")).toBe("piped\n")
    expect(await enter("DOCKER_HOST=tcp://worker2:2375 docker info --format '{{.Name}}'")).toBe("worker2\n")
    expect(await enter("docker version")).toMatch(/Client:.*Server:/s)
    expect(await enter("dokcer ps")).toContain("not found")
    expect(await enter("docker run --help")).toContain("Usage:")
    await enter("exit 3")
    expect(await enter("echo $? $PWD")).toBe("3 /project/a\n")
  })

  it("gives its variables, functions and directory to the shell after a reload", async () => {
    const first = await visit({})
    await first.enter(`export A="it's ü"; B=2; C=(x "y z"); declare -A D=([k]=v); f() { echo "f$1"; }; mkdir e; cd e`)
    const { enter } = await visit({}, {}, first.profile())
    expect(await enter(`sh -c 'echo $A$B'; echo $B \${C[1]} \${D[k]} $PWD; f 1; history | wc -l`)).toBe(
      "it's ü\n2 y z v /project/e\nf1\n1\n",
    )
  })

  it("has the docker commands and options that a course begins with", async () => {
    const { enter } = await visit({ managers: 0, workers: 2 }, { "site/index.html": "Grüße\n", env: "A=1\n" })
    const transcript = [
      ["docker --help | grep -cE '^  (run|exec|build|cp|port) '", "5"],
      ["sudo docker run -dq --name web -P -l a=b --cpus 0.5 --health-cmd true nginx | wc -c", "65"],
      ["docker inspect -f '{{.Config.Labels.a}} {{.HostConfig.NanoCpus}}' web", "b 500000000"],
      [
        "port=$(docker port web 80 | head -1); docker cp site/. web:/usr/share/nginx/html",
        "Successfully copied 2.05kB to web:/usr/share/nginx/html",
      ],
      ["until curl -s $port; do sleep 0.1; done", "Grüße"],
      [
        "docker cp -q web:/usr/share/nginx/html copy; docker cp -q web:/etc/hostname copy; ls copy | grep -v 50x",
        "hostname\nindex.html",
      ],
      ["docker top web | grep -c 'nginx: master'; docker stats --no-stream --format '{{.Name}}'", "1\nweb"],
      ["docker rename web old; docker pause old; docker container unpause old", "old\nold"],
      [
        "docker commit old mine >/dev/null; docker save mine >mine.tar; docker -H node2 load <mine.tar",
        "Loaded image: mine:latest",
      ],
      ["docker --host=node2 run --rm mine cat /usr/share/nginx/html/index.html", "Grüße"],
      ["docker network create net >/dev/null; docker network connect --alias www net old", ""],
      ["docker run -q --rm --net net busybox wget -qO- www", "Grüße"],
      ["B=2 docker run --rm --env-file env -e B busybox sh -c 'echo $A$B'", "12"],
      [
        "docker run --rm --mount src=data,dst=/d -v ./site:/s -v /own busybox cp /s/index.html /d 2>&1 | cut -c 1-39; docker volume ls -q",
        "WARNING: the bind mount at /s is a copy\ndata",
      ],
      ["docker run --rm --read-only busybox touch /x; echo $?", "touch: /x: Read-only file system\n1"],
      ["docker run --rm busybox nothing 2>/dev/null; echo $?", "127"],
      ["docker create --name once busybox echo again >/dev/null; docker start -a once", "again"],
      ["docker run --rm --pull never --ulimit nofile=99 --log-opt max-size=1m busybox echo on", "on"],
      ["docker update --restart always old; docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' old", "old\nalways"],
      ["docker export old | docker import - flat >/dev/null; docker history -q flat | wc -l", "1"],
      ["docker system df --format '{{.Type}} {{.TotalCount}} {{.Active}}' | grep Containers", "Containers 2 1"],
      ["docker context show; docker context ls -q", "default\ndefault"],
      ["DOCKER_HOST=node2 docker context ls | grep -o '^default \\*\\|tcp.*5'", "default *\ntcp://node2:2375"],
      ["docker builder prune -f", "Total reclaimed space: 0B"],
      ["docker search --format '{{.Name}} {{.IsOfficial}}' redis", "redis [OK]"],
      [
        "docker plugin install --alias ssh vieux/sshfs >/dev/null; docker plugin ls --format '{{.Name}} {{.Enabled}}'",
        "ssh:latest true",
      ],
      ["docker plugin disable ssh; docker plugin rm ssh; docker plugin ls -q", "ssh\nssh"],
      ["docker-compose version --short >/dev/null && history | tail -1 | cut -c8-21", "docker-compose"],
      ["nano notes >/dev/null; ls -l notes | grep -c root", "1"],
    ] as const
    for (const [line, printed] of transcript) expect((await enter(line)).trim(), line).toBe(printed)
  })

  it("reaches a published port at every node that is up, and a container's only at its own", async () => {
    const { enter } = await shop()
    const status = (address: string) => enter(`curl -sL -o /dev/null -w '%{http_code}' ${address}`)
    await enter(
      "docker -H worker1 run -d -p 81:80 nginx; until wget -qO- worker1:81 && curl worker3:5000; do sleep 0.1; done",
    )
    expect([await status("10.77.0.11:5000"), await status("worker2:81")]).toEqual(["200", "000"])
    await enter("drydock machine crash worker3")
    expect(await status("worker3:5000")).toBe("000")
    expect(await enter("curl example.org")).toContain("Could not resolve host")
  })

  it.each([
    "watch -n 0.1 docker service ls; echo after",
    "while true; do sleep 1; done",
    "docker events; echo after",
    "cat",
    "docker node ls; echo after",
  ])("aborts the whole command line on ctrl-C: %s", async (line) => {
    const { enter, workbench, printed } = await visit({})
    await workbench.setClock({ isPaused: true })
    const ended = enter(`echo begun; ${line}`)
    await until(() => printed() !== "")
    await workbench.type("\x03")
    expect(await ended).not.toContain("after")
    expect(await enter("echo $?")).toContain("130\n")
  })

  it("asks for a login, keeps it as docker does, and shares no password", async () => {
    const { enter, workbench, printed } = await visit({})
    const ended = enter("docker login -u me ghcr.io")
    await until(() => printed().includes("Password: "))
    await workbench.type("tomato\n")
    expect(await ended).toMatch(/^(?!.*tomato).*Login Succeeded/s)
    expect(await enter("cat ~/.docker/config.json")).toContain(btoa("me:tomato"))
    await enter("docker -H worker1 login -u me -p tomato; docker -H worker1 pull ghcr.io/me/app")
    const shared = JSON.stringify(await readLink((await workbench.link()).text))
    expect(shared).toContain("ghcr.io/me/app")
    expect(shared).not.toContain("tomato")
    expect(
      await enter("docker logout ghcr.io >/dev/null; grep -c '\"auth\"' ~/.docker/config.json; rm -r ~/.docker"),
    ).toBe("1\n")
  })

  it("gives typed lines to a program that reads them", async () => {
    const { enter, workbench, isReading } = await visit({})
    const ended = enter("cat > note")
    await until(isReading)
    await workbench.type("one\n\x04")
    await ended
    expect(await enter("cat note")).toBe("one\n")
  })

  it("completes commands, options, names and files", async () => {
    const { workbench } = await shop()
    const lines = ["dock", "ls | docker serv", "docker service ps shop_v", "docker service ls --q", "cat docker-"]
    expect((await Promise.all(lines.map((line) => workbench.complete(line)))).flat()).toEqual([
      "docker",
      "docker-compose",
      "service",
      "shop_vote",
      "--quiet",
      "docker-stack.yml",
    ])
  })
})

describe("a link", () => {
  /** The run of a link, as JSON, and all that its dialog lists. */
  async function linkOf({ workbench }: Visit, includesValues = false) {
    const { text, lists, warnings } = await workbench.link(includesValues)
    const run = await readLink(text)
    if (typeof run === "string") throw new Error(run)
    return { run, warnings, all: JSON.stringify([run, lists]), listed: Object.values(lists).flat().join("\n") }
  }

  it.each(["containers", "storage", "registry", "applications", "own-program"])(
    "to the lesson %s needs no placeholder, because the page ships its text",
    async (name) => {
      const lesson = readLesson(name, readFileSync(`web/lessons/texts/${name}.md`, "utf8"))
      const page = await visit(clusterOf(lesson), lesson.files)
      const steps = lesson.steps.slice(0, { containers: 5, "own-program": 2 }[name])
      for (const line of steps.flatMap(({ commands }) => commands))
        await page.enter(line.replace("sleep 1", "sleep 0.1"))
      const { warnings, listed, run } = await linkOf(page)
      expect(warnings).toEqual([])
      expect(listed).not.toContain("drydock.placeholder")
      expect(run.acts?.[0]?.line).toBe(steps[0]?.commands[0])
    },
  )

  it("has none of a build, a mount, a rotated config or a command, and repeats what is done with their IDs", async () => {
    const stack = `services: { web: { image: nginx, configs: [own], secrets: [key] } }
configs: { own: { file: own.conf } }
secrets: { key: { file: key.txt } }`
    const page = await visit(
      { managers: 1, workers: 0 },
      {
        "app/Dockerfile": "FROM alpine\nENV A=tiger\nRUN echo tiger > /a\nCOPY tiger.sh /\nCMD sh /tiger.sh\n",
        "app/tiger.sh": "sleep 1d # tiger",
        "own.conf": "tiger",
        "key.txt": "zebra-key",
        "stack.yml": stack,
      },
    )
    const id = (await page.enter("docker build -q app")).trim()
    for (const line of [
      `docker run -d --name one -v ./app:/tiger ${id.slice(7, 19)}`,
      `docker tag ${id} app; docker service create -d --name app app`,
      "docker stack deploy -d -c stack.yml shop",
      "echo tiger2 > own.conf; docker stack deploy --rotate -c stack.yml shop",
      "docker service scale -d shop_web=3",
    ])
      await page.enter(line)
    const version = (await page.enter("docker config ls --format '{{.Name}}' | grep -F . | cut -d. -f2")).trim()
    const { warnings, all, listed } = await linkOf(page)
    expect(warnings).toEqual([])
    expect(all).not.toMatch(new RegExp(`tiger|zebra|${id.slice(7, 19)}|${version}`))
    expect(listed).toMatch(/docker service scale shop_web=3.*Env: A=hidden-\d+.*Image: nginx/s)

    page.workbench.write({ "key.txt": "zebra-next" })
    const whole = await linkOf(page, true)
    expect(whole.warnings).toEqual([])
    expect(whole.all).not.toContain("zebra")
    expect(whole.listed).toMatch(/file tiger.sh: sleep 1d # tiger.*key.txt$/s)
    expect(Object.keys(whole.run.files ?? {}).sort()).toEqual([
      "app/Dockerfile",
      "app/tiger.sh",
      "own.conf",
      "stack.yml",
    ])
  })

  it("with values has no secret of a compose project, whether from a file or from a variable", async () => {
    const project = `name: own
services: { web: { image: nginx, environment: { MODE: tiger }, secrets: [{ source: a, target: /a }, b] } }
secrets: { a: { file: a.txt }, b: { environment: B } }`
    const page = await visit(
      { managers: 0, workers: 1 },
      { "compose.yaml": project, "a.txt": "zebra-a", ".env": "B=zebra-b\n" },
    )
    await page.enter("docker compose up -d; docker login -u me -p zebra-c; echo zebra-c > login.txt")
    const { all, run } = await linkOf(page, true)
    expect(all).toContain("MODE=tiger")
    expect(all).not.toContain("zebra")
    expect(Object.keys(run.files ?? {})).toEqual(["compose.yaml"])
  })

  it("with values has no secret or login that the terminal has forgotten", async () => {
    const project = `services: { web: { image: nginx, secrets: [{ source: a, target: /a }, { source: b, target: /b }] } }
secrets: { a: { file: a.txt }, b: { environment: B } }`
    const page = await visit({ managers: 0, workers: 1 }, { "compose.yaml": project, "a.txt": "zebra-a" })
    await page.enter("B=zebra-b docker compose up -d; rm a.txt")
    await page.enter("echo zebra-c > login.txt; docker login -u me --password-stdin < login.txt; docker logout")
    const { all } = await linkOf(page, true)
    expect(all.match(/zebra-./g)).toBeNull()
  })

  it("has no part of a password that was taken for a variable or an image", async () => {
    const stack =
      "services: { web: { image: nginx, environment: { A: my$tiger }, labels: { a: me:$apr1$zebra$lion } } }"
    const page = await visit({ managers: 1, workers: 0 }, { "stack.yml": stack })
    await page.enter("docker stack deploy -d -c stack.yml shop")
    await page.enter("docker service create -d --name own me:panda@registry.example/app")
    const { all, warnings } = await linkOf(page)
    expect([all.match(/tiger|zebra|lion|panda/g), warnings]).toEqual([null, []])
  })
})

describe("a copied session", () => {
  it("as a rehearsal loses the database that the run has lost", async () => {
    const page = await shop()
    await page.enter("drydock machine crash $(docker service ps --format '{{.Node}}' shop_db)")
    await page.workbench.step(60_000)
    const { copy } = await page.workbench.copy("passingRehearsal")
    expect(copy).toMatch(/- crash: node of db\.1\n.*- expect: \{ db: 0\/1[^#]*$/s)
    expect(await (await visit({}, { "copy.yml": copy })).enter("drydock rehearse copy.yml")).toContain("✓ the run")
  })

  it("as a rehearsal has the faults of a link's sender, and loses no service that is removed", async () => {
    const page = await visit({ managers: 1, workers: 2 })
    for (const line of [
      "docker service create --name old --constraint node.hostname==worker1 nginx",
      "docker service create --name web -e A=tiger nginx",
      "docker service scale web=3",
      "docker node update --availability drain worker2",
      "drydock machine crash worker1",
      "docker service rm old",
    ])
      await page.enter(line)
    await page.workbench.step(60_000)
    const steps = /- scale: \{ web: 3 \}.*- drain: worker2.*- crash: worker1.*- expect: \{ web: 3\/3 \}/s
    expect.soft((await page.workbench.copy("passingRehearsal")).copy).toMatch(steps)

    const run = await readLink((await page.workbench.link()).text)
    if (typeof run === "string") throw new Error(run)
    const recipient = await reopen({ run, files: {}, profile: "" })
    expect((await recipient.workbench.copy("passingRehearsal")).copy).toMatch(steps)
  })

  it("as a rehearsal that asserts nothing says so, and does not pass", async () => {
    const page = await visit({})
    // In an expectation, this name is that of the timeout.
    await page.enter("docker service create --name within nginx")
    const { copy, notice } = await page.workbench.copy("passingRehearsal")
    expect([notice, copy]).toEqual(Array(2).fill(expect.stringContaining("asserts nothing")))
    const elsewhere = await visit({}, { "copy.yml": copy })
    expect(await elsewhere.enter("drydock rehearse copy.yml || echo failed")).toMatch(
      /copy.yml:\d+.*expect.*failed\n$/s,
    )
  })

  it("is a passing test of plain library calls, where those give the same result", async () => {
    const page = await shop()
    await page.enter("drydock machine crash worker1; docker service scale -d shop_vote=3")
    await until(() => holds("shop_vote runs 3 tasks, and all services run", page))
    await page.workbench.step(60_000)
    const text = (await page.workbench.copy("passingTest")).copy
    expect(text).toContain('cluster.crash("worker1")')
    runTest(text)
  })

  it("has the text and variables of each deploy, and none that was only typed", async () => {
    const page = await visit({})
    const { workbench, enter } = page
    const write = (tag: string) =>
      workbench.write({ "docker-stack.yml": `services: { web: { image: "nginx:${tag}" } }` })
    for (const tag of ["1.27", "$TAG"]) {
      write(tag)
      await enter(`TAG=1.28 ${deploy}`)
      await workbench.step(30_000)
      await workbench.setClock({ isPaused: false })
    }
    write("1.29")
    await enter(deploy.replace(" shop", " --dry-run shop"))
    const [test, rehearsal] = [
      (await workbench.copy("passingTest")).copy,
      (await workbench.copy("passingRehearsal")).copy,
    ]
    expect(test).toMatch(/cluster.deploy.*nginx:1.27.*cluster.deploy.*"TAG":"1.28".*"shop_web \w+ nginx:1.28"/s)
    expect(rehearsal).toMatch(/image: nginx:1.28.*# left out: docker stack deploy/s)
    expect(test + rehearsal).not.toContain("1.29")
    runTest(test)
    expect(() => runTest(test.replace('"TAG":"1.28"', '"TAG":"1.27"'))).toThrow("nginx:1.28")
    expect(JSON.stringify(await readLink((await workbench.link()).text))).not.toContain("services:")
  })

  it.each([
    "docker service create -d --name web --replicas 3 nginx; docker service scale -d shop_result=2; docker service rm shop_result; drydock machine crash worker1 worker2",
    "echo 'services: [' > docker-stack.yml; drydock machine create extra; drydock machine crash extra; drydock machine crash manager1; drydock machine cut manager2",
  ])("passes in an empty folder after: %s", async (line) => {
    const { enter, workbench } = await shop()
    await enter(line)
    runTest((await workbench.copy("passingTest")).copy)
    const text = (await workbench.copy("passingRehearsal")).copy
    expect(text).toContain("- expect: {")
    const elsewhere = await visit({}, { "copy.yml": text })
    expect(await elsewhere.enter("drydock rehearse copy.yml")).toContain("✓ the run of the page")
  })
})
