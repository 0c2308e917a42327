import { overlay } from "../client/caller.ts"
import { shownText } from "../core/shown-text.ts"
import type { Cli } from "./cli.ts"

type Write = (text: string | Uint8Array) => void

/**
 * Marks output that has the command's own control characters: as bytes, it is written unchanged. Foreign text in it
 * must have gone through `shownLine`.
 */
export const drawn = (text: string): Uint8Array => Buffer.from(text)

/** Writes text so that nobody but the program itself controls the terminal. Bytes are written as they are. */
export const writesText =
  (write: Write): Write =>
  (text) =>
    write(typeof text === "string" ? shownText(text) : text)

/**
 * Keeps control characters from the cluster off the terminal. Output that a person reads is plain text. A pipe gets
 * standard output unchanged, as from docker's commands.
 */
export const guardedOutput = (cli: Cli): Cli =>
  withParts(cli, { out: cli.isTerminal ? writesText(cli.out) : cli.out, err: writesText(cli.err) })

/** A Cli with some parts replaced or added. */
export const withParts = <Parts extends Partial<Cli>>(cli: Cli, parts: Parts & Partial<Cli>): Cli & Parts =>
  overlay(cli, parts)
