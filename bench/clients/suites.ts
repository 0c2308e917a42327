/** The test suite of a client library, as its repository has it. */
export interface Suite {
  /** Run in the repository's folder; writes a JUnit report to this path. `only`: a pattern for the names of tests. */
  readonly command: (report: string, only: string | undefined) => ReadonlyArray<string>
}

const option = (name: string, value: string | undefined): ReadonlyArray<string> => (value ? [name, value] : [])

/** Their tests of swarms are left out: `npm run conformance` compares those routes. */
export const suites: Readonly<Record<string, Suite>> = {
  "docker-py": {
    command: (report, only) => [
      ...["python3", "-m", "pytest", "tests/integration", "-q", "--timeout=60", `--junitxml=${report}`],
      ...["swarm", "service", "nodes", "secret", "config", "credentials"].map(
        (word) => `--ignore-glob=*integration/*${word}*`,
      ),
      ...option("-k", only),
    ],
  },
  dockerode: {
    command: (report, only) => [
      ...[
        "node_modules/.bin/mocha",
        "--exit",
        "--timeout=30000",
        "--ignore=test/swarm.js",
        "-R",
        "xunit",
        "-O",
        `output=${report}`,
      ],
      ...option("--grep", only),
    ],
  },
  testcontainers: {
    command: (report, only) => [
      ...["node_modules/.bin/vitest", "run", "--maxWorkers=1", "--reporter=junit", `--outputFile=${report}`],
      ...["generic-container", "network", "wait-strategies", "reaper"].map(
        (name) => `packages/testcontainers/src/${name}/`,
      ),
      ...option("-t", only),
    ],
  },
}

/** The tests that ran, by name, each with the words of its failure; undefined: it passed. */
export function readReport(xml: string): ReadonlyMap<string, string | undefined> {
  const results = new Map<string, string | undefined>()
  for (const [, attributes = "", content = ""] of xml.matchAll(
    /<testcase((?:\s+\w+="[^"]*")*)\s*(?:\/>|>(.*?)<\/testcase>)/gs,
  )) {
    const name = [...attributes.matchAll(/ (?:class)?name="([^"]*)"/g)].map(([, text]) => text).join(" ")
    const [, failure] = /<(?:failure|error)(?: message="|[^>]*>)([^"<]*)/.exec(content) ?? []
    if (!content.includes("<skipped")) results.set(decoded(name), failure && decoded(failure))
  }
  return results
}

const entities: Readonly<Record<string, string>> = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'" }

const decoded = (text: string): string =>
  text.replace(/&(#?)(\w+);/g, (whole, isNumber, name) =>
    isNumber ? String.fromCodePoint(Number(`0${name}`)) : (entities[name] ?? whole),
  )
