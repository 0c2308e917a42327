// The testbed's standard request uploads and downloads 64 kB, and checks both. A tiny one passes where full packets are lost.
import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { within } from "./lan.ts"

/** `request HOST[:PORT]` in the testbed's images. It prints the server's page. */
export const requestScript = `#!/bin/sh
sent=$(seq 10000 22799 | tr -d '\\n')
answer=$(timeout "\${2:-20}" wget -Y off -qO- --post-data "$sent" "http://$1/cgi-bin/answer") || exit
expected="$(printf %s "$sent" | md5sum) $sent"
[ "$(echo "$answer" | head -n 1)" = "$expected" ] || { echo "the answer of $1 is damaged" >&2; exit 1; }
echo "$answer" | tail -n +2
`

/** `answer` in those images, for httpd's cgi-bin. It returns the upload's checksum, the upload, and the index page. */
export const answerScript = `#!/bin/sh
got=$(head -c "$CONTENT_LENGTH")
echo
echo "$(printf %s "$got" | md5sum) $got"
if [ -x page ]; then ./page; else cat ../index.html; fi
`

/** Sends the standard request from a network namespace to "HOST[:PORT]", and returns the server's page. */
export async function request(from: { readonly namespace: string }, to: string, timeout_s = 20): Promise<string> {
  const command = within(from.namespace, "busybox", ["sh", "-c", requestScript, "request", to, String(timeout_s)])
  return (await promisify(execFile)(...command)).stdout.trim()
}
