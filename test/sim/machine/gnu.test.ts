import { expect, test } from "vitest"
import { runSimulated } from "./small-kernel.ts"

test.each([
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
