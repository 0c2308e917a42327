const adjectives =
  "able amber bold brave bright calm clever cosy eager early fair famous fast fine fond free gentle glad golden happy hardy honest humble jolly keen kind lively loyal lucky merry mild neat noble patient proud quick quiet ready serene sharp smart steady sunny swift tidy vivid warm wise witty young".split(
    " ",
  )
const nouns =
  "anchor barge beacon berth bollard bosun bridge buoy canal captain cargo channel cove crane current deck delta dock estuary ferry fjord galley gull harbor haven helm hull island jetty keel lagoon lantern mast mooring oar otter pelican pier pilot plank port quay reef rudder sail schooner seal skipper strait tide tug wharf".split(
    " ",
  )

/** Generates a name from the ID, for a container that was created without one. */
export function containerName(id: string, isTaken: (name: string) => boolean): string {
  const number = Number.parseInt(id.slice(0, 8), 16)
  const name = `${adjectives[number % adjectives.length]}_${nouns[Math.floor(number / adjectives.length) % nouns.length]}`
  return isTaken(name) ? `${name}_${id.slice(0, 6)}` : name
}
