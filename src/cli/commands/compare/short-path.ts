import { relative } from 'node:path'

/** A relative path if the file is inside the working directory. */
export function shortPath(path: string): string {
  const short = relative('', path)
  return short.startsWith('..') ? path : short
}
