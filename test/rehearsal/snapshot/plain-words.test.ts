import { expect, test } from "vitest"
import { plainWords } from "../../../rehearsal/snapshot/plain-words.ts"

const hosts = new Set(["db", "web", "shop_db"])
const shown = (words: ReadonlyArray<string>): string => plainWords(words, hosts).join(" ")

test.each([
  [["redis-server", "--requirepass", "hunter2", "--port", "6380"], "redis-server --requirepass REMOVED --port 6380"],
  [["redis-server", "--requirepass", "redis"], "redis-server --requirepass REMOVED"],
  [["--api-key=AKIAIOSFODNN7EXAMPLE", "--workers=4"], "--api-key=REMOVED --workers=4"],
  [["app", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"], "app REMOVED"],
  [["mysqladmin", "ping", "-h", "db", "-phunter2"], "mysqladmin ping -h db REMOVED"],
  [["curl", "-u", "ann:hunter2", "http://web/health"], "curl -u REMOVED http://web/health"],
  [["app", "postgres://ann:p@ss@db:5432/shop?password=x"], "app postgres://db:5432/shop"],
  [["app", "https://hooks.example/services/T0/B0/XyZ"], "app https://REMOVED"],
  [["sh", "-c", "curl -u db:web http://web"], "sh -c curl -u REMOVED:REMOVED http://web"],
  [["app", "--pin", "1234"], "app --pin REMOVED"],
  [["app", "Server=db;Password=hunter"], "app Server=db;REMOVED=REMOVED"],
  [["sh", "-c", "PGPASSWORD=postgres psql -h db"], "sh -c REMOVED=REMOVED psql -h db"],
  [
    ["sh", "-c", 'curl -H "Authorization: Bearer abc.def" http://web'],
    'sh -c curl -H "REMOVED: REMOVED REMOVED" http://web',
  ],
  [["CMD-SHELL", "redis-cli -a hunter2 ping | grep PONG"], "CMD-SHELL redis-cli -a REMOVED ping | grep PONG"],
  [
    ["CMD", "wget", "-q", "--header=X-Token: 12345", "http://localhost:80/"],
    "CMD wget -q --header=REMOVED: REMOVED http://localhost:80/",
  ],
])("%j is written down as %s", (words, text) => {
  expect(shown(words)).toBe(text)
})

test.each([
  [["nginx", "-g", "daemon off;"]],
  [["sh", "-c", "while ! nc -z db 5432; do sleep 1; done; exec node server.js"]],
  [["/docker-entrypoint.sh", "postgres", "--port", "5433"]],
  [["CMD-SHELL", "pg_isready -h localhost || exit 1"]],
  [["sleep", "1d"]],
  [["my-program"]],
  [["sh", "-c", 'echo "$TOKEN" > /run/app.conf; ./start.sh && my_server']],
])("%j has nothing to hide", (words) => {
  expect(plainWords(words, hosts)).toEqual(words)
})
