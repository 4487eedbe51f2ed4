type Shown = string | number | undefined

/** Characters that a terminal interprets instead of printing: line breaks, escapes and text direction controls. */
const commands = /[\p{Cc}\u202A-\u202E\u2066-\u2069]+/gu

/** Makes text from a file or a user safe to print within one line. */
export function shownText(text: string): string {
  return text.replaceAll(commands, ' ')
}

/** Cuts the middle out of a very long text, because a name from a damaged file can have any length. */
export function brief(text: string): string {
  return text.length > 2000 ? `${text.slice(0, 200)}…${text.slice(-200)}` : text
}

/** Formats an error message about input: `area: what failed — expected …, got … (how to fix)`. */
export function faultText(what: string, expected: Shown, got: Shown, fix: string): string {
  return shownText(`${what} — expected ${expected}, got ${got} (${fix})`)
}

/** Joins the first twelve names with commas. */
export function listed(names: readonly string[]): string {
  return names.length > 12 ? `${names.slice(0, 12).join(', ')}, …` : names.join(', ')
}
