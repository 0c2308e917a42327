/** A line with the one before it in place of `!!`. Unlike in bash, double quotes keep it as well: programs and greetings have it there. */
export const withPrevious = (line: string, previous = "!!"): string =>
  line.replace(/\\.|'[^']*'|"(?:[^"\\]|\\.)*"|\n.*|!!/gs, (part) => (part === "!!" ? previous : part))
