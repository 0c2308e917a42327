// With this variable, which few users have, Node 20 parses all its root certificates before it runs any script.
const { NODE_EXTRA_CA_CERTS: _, ...rest } = process.env

/** The environment of a command that is timed. */
export const usualEnv: NodeJS.ProcessEnv = rest
