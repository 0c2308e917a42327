import { createServer } from "node:http"
import pg from "pg"

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL })
db.on("error", (error) => console.error(error.message))

async function greet(path) {
  const greetings = await db.query("SELECT word FROM greetings")
  const visits = await db.query("INSERT INTO visits (path) VALUES ($1) RETURNING id", [path])
  return `${greetings.rows[0].word}, visitor ${visits.rows[0].id}\n`
}

async function count() {
  const visits = await db.query("SELECT count(*) AS total FROM visits")
  return `${visits.rows[0].total} visits\n`
}

function answer(path) {
  if (path === "/health") return "ok\n"
  return path === "/count" ? count() : greet(path)
}

const server = createServer(async (request, response) => {
  try {
    response.end(await answer(request.url))
  } catch (error) {
    console.error(error.message)
    response.statusCode = 503
    response.end("The database does not answer\n")
  }
})
server.listen(3000)

// Finish the open requests, so that an update loses none.
process.on("SIGTERM", () => server.close(() => process.exit(0)))
