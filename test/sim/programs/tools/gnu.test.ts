import { readFileSync } from "node:fs"
import { expect, test } from "vitest"
import { downloadNote } from "../../../../sim/docker/images/downloads.ts"
import { runSimulated } from "../../docker/small-kernel.ts"

test.each([
  ["echo a > f; sed --in-place=.bak s/a/b/ f; cat f f.bak; seq 3 | sed -z 's/\\n/,/g'", "b\na\n1,2,3,"],
  ["mkdir -p a/m; echo x | tee a/1.js a/2.md > a/m/3.js; grep -rl --include='*.js' --exclude-dir m x a", "a/1.js\n"],
  ["mkdir -p a/b c; touch a/b/f; ln -sr a/b/f c/l; readlink c/l; cp --parents a/b/f c; ls c/a/b", "../a/b/f\nf\n"],
  [
    "mkdir a b; touch a/f a/g.log; tar cfz t --exclude '*.log' -C a .; tar --extract --file t --strip-components=1 --directory b; ls b",
    "f\n",
  ],
  ["mkdir d; touch d/f; ls -lah d > out && ls -H d", "f\n"],
  ["echo a > f; sha256sum --text f > sums; sha256sum -c --ignore-missing --warn sums", "f: OK\n"],
  ["echo a > f; sed -b -c -i s/a/b/ f; tail --sleep-interval=1 f; diff -r f f; echo $?", "b\n0\n"],
  ["seq 2 | sort -CV; echo $?; seq 2 | tac | sort -CV; echo $?", "0\n1\n"],
  ["seq --equal-width 9 10 | paste --serial --delimiters=,; basename --suffix=.c a.c", "09,10\na\n"],
  ["echo a:b:c | cut -d: --complement -f2 --output-delimiter=-", "a-c\n"],
  [
    "seq 3 | sort --debug 2>&1; echo $?; grep -T a 2>&1",
    "sort: not simulated: the option --debug\n2\ngrep: not simulated: the option -T\n",
  ],
  ["mkdir --parents a/b; cp --recursive a c; ls c; stat --format=%U c; rm --force --recursive a c; ls", "b\nroot\n"],
  [
    "seq 5 | head --lines=3 | tail --lines 1; echo a:b | cut --delimiter=: --fields=2 | base64 | base64 --decode",
    "3\nb\n",
  ],
  ["echo a > f; sed --in-place s/a/--count/ f; grep -e --count f; grep --count -- --count f", "--count\n1\n"],
  [String.raw`echo ID=debian | grep -oP 'ID=\K\w+'`, "debian\n"],
  [
    "date -Iseconds; date --iso-8601; date -d '2 days ago' +%F; date +%s%3N",
    "2023-11-14T22:13:20+00:00\n2023-11-14\n2023-11-12\n1700000000000\n",
  ],
  [
    `IFS=, read -ra all <<< 'a,,b c'; echo \${#all[@]} \${all[2]}; read -a all <<< ' x  y '; echo \${all[1]}`,
    "3 b c\ny\n",
  ],
  [`mapfile -t all < <(seq 3); echo \${#all[@]} \${all[2]}`, "3 3\n"],
  ["printf -v word %03d 7; echo $word; f() { :; }; type -t f cd ls nosuch", "007\nfunction\nbuiltin\nfile\n"],
])("on Debian, bash runs %s", (script, stdout) => {
  expect(runSimulated(["bash", "-c", script], { image: "debian" })).toMatchObject({ stdout, stderr: "" })
})

/** Scripts, each with what it prints on Debian 12. */
const recorded: Array<[string, string]> = JSON.parse(
  readFileSync(new URL("../fixtures/gnu-tools.json", import.meta.url), "utf8"),
)

test.each(recorded)("the tools of Debian print what GNU's do: %s", (script, stdout) => {
  expect(runSimulated(["bash", "-c", script], { image: "debian", directory: "/srv" }).stdout).toBe(stdout)
})

test("a build goes on after the sum of a download that is not simulated, and after no other wrong sum", () => {
  const check = (content: string, isBuildStep: boolean) =>
    runSimulated(["sh", "-c", `printf '${content}' > f; echo '${"0".repeat(64)}  f' | sha256sum -c`], { isBuildStep })
  expect(check(downloadNote, true)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("NOT checked") })
  const others = [check("mine", true), check("", true), check(downloadNote, false)]
  expect(others.map(({ exitCode }) => exitCode)).toEqual([1, 1, 1])
})
