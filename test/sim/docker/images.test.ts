import { describe, expect, test } from "vitest"
import { ImageCatalogue } from "../../../sim/docker/engine/images/catalogue.ts"
import { wellKnownImages } from "../../../sim/docker/images/configs.ts"
import { contentsOf } from "../../../sim/docker/images/contents.ts"
import { factsOf } from "../../../sim/docker/images/look-up.ts"
import { isLocalName } from "../../../sim/docker/images/official.ts"
import { imageTable } from "../../../sim/docker/images/table.ts"
import { isDebianPackage } from "../../../sim/programs/packages/names.ts"
import { ByHand } from "./by-hand.ts"

const sh = (image: string, script: string, body: object = {}): string =>
  new ByHand().up("it", image, { Entrypoint: ["sleep", "1d"], ...body }).sh("it", script)

test.each([
  ["busybox", "a63e9f004ae7"],
  ["alpine", "22a1dbba2030"],
  ["ubuntu", "2a30d5a36f5e"],
  ["nginx", "c70ce8631332"],
  ["postgres:15-alpine", "4f4b9896c492"],
  ["node:20", "dc922eedf044"],
  ["some/server", "6a2fd07dc833"],
])("%s has the ID that stored engines and recordings know it by", (image, id) => {
  expect(ImageCatalogue.of().image(image).Id.slice(7, 19)).toBe(id)
})

test("every image of the table can be pulled, and has a shell in each variant", () => {
  for (const repository of imageTable.keys()) {
    expect(isLocalName(repository), repository).toBe(false)
    for (const tag of ["latest", "alpine"])
      expect(contentsOf(`${repository}:${tag}`).files.entries.has("bin")).toBe(true)
  }
})

test.each([
  ["node:20", "id node; stat -c %U /home/node", "uid=1000(node) gid=1000(node) groups=1000(node)\nnode\n"],
  ["postgres:15-alpine", "id -u postgres; psql --version", "70\npsql (PostgreSQL) 15.0\n"],
  [
    "nginx:1.25",
    "getent group nginx; nginx -v; /usr/bin/env tar --version",
    "nginx:x:101:\nnginx version: nginx/1.25.0\ntar (GNU tar) 1.34\n",
  ],
  ["nginx", "echo '$A $B' | A=1 B=2 envsubst '$A'", "1 $B\n"],
  ["ubuntu:22.04", ". /etc/os-release; echo $VERSION_ID $VERSION_CODENAME", "22.04 jammy\n"],
  ["node:20-alpine", "for tool in bash curl apt-get; do $tool 2>/dev/null; echo $?; done", "127\n127\n127\n"],
  ["mariadb:10", "which mysqladmin", "/usr/bin/mysqladmin\n"],
  ["mariadb:11", "which mysqladmin mariadb-admin", "/usr/bin/mariadb-admin\n"],
  ["node:20", "usermod -u 1234 node; id -u node", "1234\n"],
])("in %s: %s", (image, script, output) => {
  expect(sh(image, script)).toBe(output)
})

test.each(wellKnownImages)(
  "the config of $repository agrees with the facts about its server",
  ({ repository, ports, settings }) => {
    // The configs do not follow versions, and PostgreSQL 18 has moved its data.
    const facts = factsOf(`${repository}:17`)
    expect(facts.ports ?? ports).toEqual(ports)
    if (facts.data) expect(Object.keys(settings?.Volumes ?? {})).toEqual([facts.data])
  },
)

describe("package managers", () => {
  test.each([
    ["debian", "apt-get install -y curl", 100],
    ["debian", "apt-get update && apt-get install curl", 1],
    ["debian", "apt-get update && yes | apt-get install curl && which curl", 0],
    ["debian", "apt-get update && apt-get install -y build-essentials", 100],
    ["debian", "apt-get update && rm -rf /var/lib/apt/lists/* && apt-get install -y curl", 100],
    [
      "ubuntu",
      "apt update && apt install -qq --no-install-recommends openjdk-21-jre libpq-dev curl=8.* && java -version",
      0,
    ],
    ["debian", "apt-get update && apt-get install -y curl && apt-get purge -y curl && curl", 127],
    ["node:20", "su node -c 'apt-get update'", 100],
    ["alpine", "apk add --no-cache --virtual .deps su-exec tini bash && /sbin/tini -- /bin/bash -c true", 0],
    ["alpine", "apk add crul", 1],
    ["alpine", "apk install curl", 1],
    ["alpine", "apk add nginx && nginx && wget -qO- localhost | grep Welcome", 0],
    ["fedora", "dnf install git", 1],
    ["fedora", "dnf -y install git && git --version", 0],
  ])("in %s, %s ends with %i", (image, script, exitCode) => {
    expect(sh(image, `(${script}) > /dev/null 2>&1; echo $?`)).toBe(`${exitCode}\n`)
  })

  test("fewer than 2% of made-up names are accepted as Debian packages", () => {
    const names = Array.from(
      { length: 5_000 },
      (_, at) => `wrong${[...String(at)].map((digit) => "abcdefghij"[Number(digit)]).join("")}`,
    )
    expect(names.filter(isDebianPackage).length).toBeLessThan(100)
  })
})

test("a user that the image lacks is refused, unless nothing is known of the image", () => {
  const host = new ByHand().up("known", "redis", { User: "app" }).up("unknown", "some/server", { User: "app" })
  expect(host.state("known")?.Error).toBe("unable to find user app: no matching entries in passwd file")
  expect(host.state("unknown")?.Status).toBe("running")
})

test.each([
  ["alpine", "#!/bin/sh\r\necho hi\r\n", "exec /e.sh: no such file or directory\n"],
  ["node:20", "#!/bin/bash\r\necho hi\r\n", "exec /e.sh: no such file or directory\n"],
  ["node:20-alpine", "#!/bin/bash\necho hi\n", "exec /e.sh: no such file or directory\n"],
  ["alpine", "#!/usr/bin/env sh\r\necho hi\r\n", "env: can't execute 'sh\r': No such file or directory\n"],
  ["alpine", "\xef\xbb\xbf#!/bin/sh\necho hi\n", "exec /e.sh: exec format error\n"],
])("in %s the entrypoint %j does not start", (image, script, said) => {
  expect(new ByHand().up("it", image, { Entrypoint: ["/e.sh"] }, { "/e.sh": script }).log("it")).toBe(said)
})

test("a volume within another mount is seen there", () => {
  expect(sh("alpine", "ls /app", { HostConfig: { Binds: ["/src:/app", "/app/node_modules"] } })).toBe("node_modules\n")
})
