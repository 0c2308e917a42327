/** A text as one word of a script. */
export const quoted = (value: string): string => `'${value.replaceAll("'", "'\\''")}'`
