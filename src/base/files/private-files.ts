/** Keeps new files from those who may not read the inputs. Threads and child processes inherit the mask of the process. */
import { existsSync, globSync, readdirSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isMainThread } from 'node:worker_threads'

const [ofGroup, ofOthers] = [0o070, 0o007]

/** The mask for inputs that have no permissions to go by, such as a database. */
export const onlyOwner = ofGroup | ofOthers

/** A new file gets the group of the process, so the permission of another group does not carry over. @param need - 4 to read, 1 to enter */
function deniedBy({ mode, gid }: Stats, need: number): number {
  if (mode & need) return 0
  return mode & (need << 3) && gid === process.getgid?.() ? ofOthers : onlyOwner
}

function deniedByParents(path: string): number {
  const parent = dirname(path)
  return parent === path ? 0 : deniedBy(statSync(parent), 1) | deniedByParents(parent)
}

/** The permissions that files must lack to be no more readable than a file, a folder, or the files of a pattern. */
export function maskFor(path: string): number {
  try {
    const found = existsSync(path) ? [path] : globSync(path)
    const parts = found.length === 1 && statSync(found[0]!).isDirectory() ? readdirSync(found[0]!).slice(0, 100) : []
    const all = [...found, ...parts.map((name) => join(found[0]!, name))]
    return all.reduce((mask, each) => mask | deniedBy(statSync(each), 4), found.length > 0 ? deniedByParents(realpathSync(found[0]!)) : 0)
  } catch {
    // The reader reports a path that cannot be read.
    return onlyOwner
  }
}

const active = new Set<{ readonly mask: number }>()
let usual = 0

/** Adds to the mask of the process until the result is disposed. Jobs may overlap. */
export function withMask(mask: number): Disposable | undefined {
  if (mask === 0 || !isMainThread) return undefined
  if (active.size === 0) usual = process.umask(onlyOwner)
  const own = { mask }
  const apply = (): void => void process.umask(active.values().reduce((all, each) => all | each.mask, usual))
  active.add(own)
  apply()
  return { [Symbol.dispose]: () => void (active.delete(own) && apply()) }
}
