/**
 * Shortens the names of shipped images in a text for people: "shop/web@47d906155d2a". That is no valid reference, so a
 * user who pastes it into a command cannot pull a stranger's image.
 */
export const withShortImages = (text: string): string =>
  text.replace(/\bdrydock\.invalid\/([\w./-]+):([0-9a-f]{12})[0-9a-f]{52}\b/g, "$1@$2")

/** Shortens the names only for a terminal. A pipe gets the full ones, which a script can pass to another command. */
export const withShortImagesIf = (isTerminal: boolean, text: string): string =>
  isTerminal ? withShortImages(text) : text
