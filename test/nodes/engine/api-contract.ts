import { describe, expect, test } from "vitest"

export interface Answer {
  readonly status: number
  readonly text: string
  readonly body: unknown
}

export type Ask = (method: string, path: string, body?: unknown) => Promise<Answer>

interface Call {
  readonly call: readonly [method: string, path: string, body?: unknown]
  readonly status: number
  /** What the answer has, and may have more of. */
  readonly body?: unknown
  /** What differs from Docker 29 on. */
  readonly since29?: Partial<Call>
}

const create = (body: unknown, status: number, message?: string): Call => ({
  call: ["POST", "/networks/create", body],
  status,
  ...(message !== undefined && { body: { message } }),
})
const remove = (name: string): Call => ({ call: ["DELETE", `/networks/${name}`], status: 204 })
const filtered = (path: string, filters: unknown): string =>
  `${path}?filters=${encodeURIComponent(JSON.stringify(filters))}`
const images = (filters: unknown, body: unknown): Call => ({
  call: ["GET", filtered("/images/json", filters)],
  status: 200,
  body,
})
const busybox = expect.arrayContaining([
  expect.objectContaining({ RepoTags: expect.arrayContaining(["busybox:1.36"]) }),
])

const conversations: Readonly<Record<string, ReadonlyArray<Call>>> = {
  "members of a container's body may be written in any case; a map's keys are the client's": [
    {
      call: [
        "POST",
        "/containers/create?name=folded",
        {
          image: "busybox",
          cmd: ["date"],
          labels: { image: "a", Cmd: "b" },
          HOSTCONFIG: {
            networkmode: "none",
            restartpolicy: { name: "always" },
            portbindings: { "80/tcp": [{ hostport: "0" }] },
          },
        },
      ],
      status: 201,
    },
    {
      call: ["GET", "/containers/folded/json"],
      status: 200,
      body: {
        Config: { Image: "busybox", Cmd: ["date"], Labels: { image: "a", Cmd: "b" } },
        HostConfig: { NetworkMode: "none", RestartPolicy: { Name: "always" } },
      },
    },
    { call: ["DELETE", "/containers/folded"], status: 204 },
  ],
  "a command may be one text before Docker 29": [
    {
      call: ["POST", "/containers/create?name=text", { image: "busybox", cmd: "date" }],
      status: 201,
      since29: { status: 400 },
    },
    {
      call: ["GET", "/containers/text/json"],
      status: 200,
      body: { Config: { Cmd: ["date"] } },
      since29: { status: 404, body: { message: "No such container: text" } },
    },
    { call: ["DELETE", "/containers/text"], status: 204, since29: { status: 404 } },
  ],
  "numbers and truths of a query are checked": [
    { call: ["GET", "/containers/json?limit=x"], status: 500, since29: { status: 400 } },
    { call: ["GET", filtered("/networks", { dangling: ["maybe"] })], status: 400 },
  ],
  "a local network is what it was asked to be": [
    create(
      {
        Name: "asked",
        EnableIPv6: true,
        Internal: true,
        Attachable: true,
        Labels: { a: "b" },
        IPAM: {
          Options: { x: "y" },
          Config: [
            { Subnet: "fd00:abcd::/64" },
            { Subnet: "172.29.60.0/24", Gateway: "172.29.60.9", IPRange: "172.29.60.128/25" },
          ],
        },
      },
      201,
    ),
    {
      call: ["GET", "/networks/asked"],
      status: 200,
      body: {
        Scope: "local",
        Driver: "bridge",
        EnableIPv6: true,
        Internal: true,
        Attachable: true,
        ConfigOnly: false,
        Labels: { a: "b" },
        IPAM: {
          Driver: "default",
          Options: { x: "y" },
          Config: [
            { Subnet: "172.29.60.0/24", Gateway: "172.29.60.9", IPRange: "172.29.60.128/25" },
            // Docker 29 also shows the gateway that it chose.
            expect.toBeOneOf([{ Subnet: "fd00:abcd::/64" }, { Subnet: "fd00:abcd::/64", Gateway: "fd00:abcd::1" }]),
          ],
        },
      },
    },
    create(
      { Name: "over", IPAM: { Config: [{ Subnet: "172.29.60.0/25" }] } },
      403,
      "invalid pool request: Pool overlaps with other one on this address space",
    ),
    remove("asked"),
  ],
  "a network of a configuration network has its addresses": [
    create({ Name: "conf", ConfigOnly: true, IPAM: { Config: [{ Subnet: "172.29.61.0/24" }] } }, 201),
    { call: ["GET", "/networks/conf"], status: 200, body: { Driver: "null", ConfigOnly: true } },
    create({ Name: "made", ConfigFrom: { Network: "conf" } }, 201),
    {
      call: ["GET", "/networks/made"],
      status: 200,
      body: {
        Driver: "bridge",
        ConfigFrom: { Network: "conf" },
        IPAM: { Config: [expect.objectContaining({ Subnet: "172.29.61.0/24" })] },
      },
    },
    create({ Name: "lost", ConfigFrom: { Network: "gone" } }, 404, 'configuration network "gone" does not exist'),
    remove("made"),
    remove("conf"),
  ],
  "names and drivers of which there is one are given once": [
    create({ Name: "other", Driver: "host" }, 403, 'only one instance of "host" network is allowed'),
    create({ Name: "other", Driver: "null" }, 403, 'only one instance of "null" network is allowed'),
    create({ Name: "default" }, 403, "operation is not permitted on predefined default network "),
    create({ Name: "other", Driver: "nosuch" }, 404, 'plugin "nosuch" not found'),
    create({ Name: "twice" }, 201),
    create({ Name: "twice" }, 409, "network with name twice already exists"),
    remove("twice"),
  ],
  "addresses that cannot be are refused": [
    {
      ...create(
        { Name: "bad", IPAM: { Config: [{ Subnet: "172.29.62.0" }] } },
        400,
        "invalid network config:\ninvalid subnet 172.29.62.0: invalid CIDR block notation",
      ),
      since29: { body: { message: `invalid JSON: netip.ParsePrefix("172.29.62.0"): no '/'` } },
    },
    create(
      { Name: "bad", IPAM: { Config: [{ Subnet: "172.29.62.0/24", Gateway: "1.2.3.4" }] } },
      400,
      "invalid network config:\ninvalid gateway 1.2.3.4: parent subnet 172.29.62.0/24 doesn't contain this address",
    ),
  ],
  "images are listed as the filters say": [
    images({}, busybox),
    images({ reference: ["busybox:1.36"] }, busybox),
    images({ dangling: ["false"] }, busybox),
    images({ dangling: ["true"] }, []),
    images({ label: ["nobody=has"] }, []),
    images({ since: ["busybox:1.36"], reference: ["busybox:1.36"] }, []),
    images({ before: ["busybox:1.36"], reference: ["busybox:1.36"] }, []),
    { call: ["GET", filtered("/images/json", { since: ["nosuch:1"] })], status: 404 },
    { call: ["GET", filtered("/images/json", { nosuch: ["1"] })], status: 400 },
    { call: ["GET", filtered("/images/json", { dangling: ["maybe"] })], status: 400 },
  ],
}

const post = (path: string, status: number, body?: unknown, given?: unknown): Call => ({
  call: ["POST", path, given ?? {}],
  status,
  ...(body !== undefined && { body }),
})
const made = (name: string, body: object): Call =>
  post(`/containers/create?name=${name}`, 201, undefined, { Image: "busybox:1.36", ...body })
const gone = (name: string): Call => ({ call: ["DELETE", `/containers/${name}?force=1`], status: 204 })
const says = (text: RegExp): object => ({ message: expect.stringMatching(text) })

const at = (network: string, IPv4Address: string): object => ({
  NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address } } } },
})
/** Of those that tests of this file made. */
const found = (filters: object, ...names: ReadonlyArray<string>): Call => ({
  call: ["GET", filtered("/containers/json", { name: ["^/hand-[89]$"], ...filters }).replace("?", "?all=1&")],
  status: 200,
  body: names.map((name) => expect.objectContaining({ Names: [`/${name}`] })),
})

/** Containers that are made by hand. */
const byHand: Readonly<Record<string, ReadonlyArray<Call>>> = {
  "a container ends with its program's exit code, and can be started again": [
    made("hand-1", { Cmd: ["sh", "-c", "exit 3"], Env: ["A=1"], Labels: { a: "b" } }),
    { call: ["GET", "/containers/hand-1/json"], status: 200, body: { State: { Status: "created", ExitCode: 0 } } },
    post("/containers/hand-1/start", 204),
    post("/containers/hand-1/wait", 200, { StatusCode: 3 }),
    {
      call: ["GET", "/containers/hand-1/json"],
      status: 200,
      body: {
        Name: "/hand-1",
        Path: "sh",
        Args: ["-c", "exit 3"],
        State: { Status: "exited", Running: false, ExitCode: 3 },
        Config: { Labels: { a: "b" }, Tty: false, OpenStdin: false },
        HostConfig: { AutoRemove: false },
      },
    },
    post("/containers/hand-1/start", 204),
    post("/containers/hand-1/wait", 200, { StatusCode: 3 }),
    gone("hand-1"),
  ],
  "a running container is paused, renamed and stopped, each once": [
    made("hand-2", { Cmd: ["sleep", "1000"], StopSignal: "SIGKILL" }),
    post("/containers/hand-2/pause", 409, says(/is not running/i)),
    post("/containers/hand-2/start", 204),
    post("/containers/hand-2/start", 304),
    post("/containers/hand-2/pause", 204),
    post("/containers/hand-2/pause", 409, says(/is already paused/)),
    {
      call: ["GET", "/containers/hand-2/json"],
      status: 200,
      body: { State: { Status: "paused", Running: true, Paused: true } },
    },
    post("/containers/hand-2/unpause", 204),
    post("/containers/hand-2/rename?name=hand-3", 204),
    { call: ["GET", "/containers/hand-2/json"], status: 404 },
    { call: ["DELETE", "/containers/hand-3"], status: 409, body: says(/running/) },
    post("/containers/hand-3/stop?t=0", 204),
    post("/containers/hand-3/stop?t=0", 304),
    post("/containers/hand-3/kill", 409, says(/is not running/i)),
    post("/containers/hand-3/exec", 409, says(/is not running/i), { Cmd: ["true"] }),
    gone("hand-3"),
  ],
  "what cannot be made or started is refused": [
    post("/containers/create?name=hand-4", 404, says(/No such image: nosuch/), { Image: "nosuch:1" }),
    post("/containers/create?name=-", 400, says(/Invalid container name/), { Image: "busybox:1.36" }),
    post("/containers/create", 400, says(/Minimum memory limit/), {
      Image: "busybox:1.36",
      HostConfig: { Memory: 100 },
    }),
    post("/containers/create", 400, says(/needs to be an absolute path/), {
      Image: "busybox:1.36",
      WorkingDir: "here",
    }),
    made("hand-4", { Cmd: ["nosuchcommand"] }),
    post("/containers/create?name=hand-4", 409, says(/is already in use/), { Image: "busybox:1.36" }),
    post("/containers/hand-4/start", 400, says(/"nosuchcommand": executable file not found in \$PATH/)),
    gone("hand-4"),
    { call: ["DELETE", "/containers/hand-4"], status: 404, body: says(/No such container: hand-4/) },
  ],
  "settings that contradict each other are refused, with what they are": [
    create({ Name: "chosen", IPAM: { Config: [{ Subnet: "172.29.70.0/24" }] } }, 201),
    create({ Name: "given" }, 201),
    made("hand-7", {}),
    ...(
      [
        [
          { ExposedPorts: { "80/tcp": {} } },
          { NetworkMode: "container:hand-7" },
          /port exposing and the container type/,
        ],
        [{ Hostname: "me" }, { NetworkMode: "container:hand-7" }, /hostname and the network mode/],
        [{}, { NetworkMode: "container:hand-7", Dns: ["1.1.1.1"] }, /dns and the network mode/],
        [{}, { NetworkMode: "host", Links: ["hand-7"] }, /host type networking can't be used with links/],
        [{ Hostname: "me" }, { UTSMode: "host" }, /hostname and the UTS mode/],
        [{}, { Binds: ["some:/data"], Tmpfs: { "/data": "" } }, /^Duplicate mount point: \/data$/],
        [{}, { VolumesFrom: ["hand-7:bad"] }, /^invalid mode: bad$/],
        [{}, { NanoCpus: -1 }, /^range of CPUs is from 0\.01 to/],
        [at("bridge", "172.17.0.9"), {}, /on user[ -]defined networks only/],
        [
          at("chosen", "1.2.3.4"),
          { NetworkMode: "chosen" },
          /(ip-range contain the|no configured subnet contains) IP address 1\.2\.3\.4$/,
        ],
      ] as const
    ).map(([config, HostConfig, why]) =>
      post("/containers/create", 400, says(why), { Image: "busybox:1.36", ...config, HostConfig }),
    ),
    {
      ...post("/containers/create?name=fixed", 400, says(/networks with user configured subnets$/), {
        Image: "busybox:1.36",
        ...at("given", "172.18.0.9"),
        HostConfig: { NetworkMode: "given" },
      }),
      since29: { status: 201, body: { Warnings: [] } },
    },
    { ...gone("fixed"), status: 404, since29: { status: 204 } },
    gone("hand-7"),
    remove("chosen"),
    remove("given"),
  ],
  "containers are found by their ports, neighbours and networks": [
    made("hand-8", { Cmd: ["sleep", "1000"], ExposedPorts: { "70/tcp": {} } }),
    post("/containers/hand-8/start", 204),
    made("hand-9", {
      Cmd: ["sleep", "1000"],
      ExposedPorts: { "80/tcp": {} },
      HostConfig: { PortBindings: { "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "18080" }] } },
    }),
    post("/containers/hand-9/start", 204),
    found({ publish: ["18080"] }, "hand-9"),
    found({ publish: ["80"] }),
    found({ expose: ["60-70"] }, "hand-8"),
    found({ since: ["hand-8"] }, "hand-9"),
    found({ before: ["hand-9"], network: ["bridge"] }, "hand-8"),
    { call: ["GET", filtered("/containers/json", { before: ["nosuch"] })], status: 404 },
    { call: ["GET", filtered("/containers/json", { health: ["nosuch"] })], status: 400 },
    {
      call: ["GET", "/containers/hand-9/json"],
      status: 200,
      body: {
        NetworkSettings: { Ports: { "80/tcp": [{ HostIp: "127.0.0.1", HostPort: "18080" }] } },
        HostConfig: { ShmSize: 64 * 2 ** 20, Runtime: "runc" },
      },
    },
    gone("hand-8"),
    gone("hand-9"),
  ],
  "a container joins a network and leaves it, each once": [
    create({ Name: "joined" }, 201),
    made("hand-6", { Cmd: ["sleep", "1000"] }),
    post("/containers/hand-6/start", 204),
    post("/networks/joined/connect", 200, undefined, { Container: "hand-6", EndpointConfig: { Aliases: ["other"] } }),
    post("/networks/joined/connect", 403, says(/already exists in network joined/), { Container: "hand-6" }),
    post("/networks/nosuch/connect", 404, says(/network nosuch not found/), { Container: "hand-6" }),
    {
      call: ["GET", "/containers/hand-6/json"],
      status: 200,
      body: {
        NetworkSettings: { Networks: { joined: { Aliases: ["other"], IPAddress: expect.stringMatching(/^\d/) } } },
      },
    },
    { call: ["DELETE", "/networks/joined"], status: 403, body: says(/has active endpoints/) },
    post("/networks/joined/disconnect", 200, undefined, { Container: "hand-6" }),
    post("/networks/joined/disconnect", 500, says(/is not connected to network joined/), { Container: "hand-6" }),
    gone("hand-6"),
    remove("joined"),
  ],
  "what a container changes in its image is told": [
    made("hand-5", { Cmd: ["sh", "-c", "echo x > /new; mkdir /folder; rm /bin/wget"] }),
    post("/containers/hand-5/start", 204),
    post("/containers/hand-5/wait", 200, { StatusCode: 0 }),
    {
      call: ["GET", "/containers/hand-5/changes"],
      status: 200,
      body: expect.arrayContaining([
        { Path: "/new", Kind: 1 },
        { Path: "/folder", Kind: 1 },
        { Path: "/bin", Kind: 0 },
        { Path: "/bin/wget", Kind: 2 },
      ]),
    },
    gone("hand-5"),
  ],
}

/** What the HTTP API of every engine answers, real or simulated. */
export function apiContract(name: string, ask: Ask): void {
  describe(`the engine's API, as ${name} answers it`, () => {
    test.each(Object.entries({ ...conversations, ...byHand }))("%s", async (_, calls) => {
      const { Version } = Object((await ask("GET", "/version")).body)
      const isSince29 = Number.parseInt(Version, 10) >= 29
      for (const step of calls) {
        const { call, status, body } = { ...step, ...(isSince29 && step.since29) }
        const answer = await ask(...call)
        expect({ call, status: answer.status, text: answer.text }).toMatchObject({ call, status })
        if (Array.isArray(body)) expect(answer.body).toEqual(body)
        else if (body !== undefined) expect(answer.body).toEqual(matching(body))
      }
    })

    test.each(["host", "bridge", "none"])("there is no second network %s", async (Name) => {
      // Engines in a swarm say that it exists, others that it is not permitted.
      expect([403, 409]).toContain((await ask("POST", "/networks/create", { Name })).status)
    })

    test("a network is removed by the beginning of its ID", async () => {
      const { body } = await ask("POST", "/networks/create", { Name: "short" })
      const { Id } = Object(body)
      expect((await ask("DELETE", `/networks/${String(Id).slice(0, 12)}`)).status).toBe(204)
      expect((await ask("GET", "/networks/short")).status).toBe(404)
    })
  })
}

const matching = (body: unknown): unknown =>
  typeof body === "object" && body !== null && !("asymmetricMatch" in body)
    ? expect.objectContaining(nested(body))
    : body

const nested = (body: object): object =>
  Object.fromEntries(Object.entries(body).map(([key, value]) => [key, Array.isArray(value) ? value : matching(value)]))
