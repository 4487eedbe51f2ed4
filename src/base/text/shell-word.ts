/** Quotes a text if a shell would not pass it on as one word. */
export function shellWord(text: string): string {
  return /^[\p{L}\p{N}_.,:%+@/-]+$/u.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
