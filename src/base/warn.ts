/** A text may quote a value, so a model that serves for months would otherwise collect texts without end. */
const maxTextsPerOwner = 1000

const saidBy = new WeakMap<object, Set<string>>()
let thread = {}
let trials = 0

/** Warns the user, unless the text is among the last 1,000 of `owner`, such as a model. */
export function warnOnce(owner: object, text: string): void {
  const said = saidBy.get(owner) ?? new Set<string>()
  if (trials > 0 || said.has(text)) return
  if (said.size === maxTextsPerOwner) said.delete(said.values().next().value!)
  saidBy.set(owner, said.add(text))
  process.emitWarning(text, 'TuttiWarning')
}

/** Warns the user, for example that a score is undefined for some rows. Each text is emitted once per thread. */
export const warn = (text: string): void => warnOnce(thread, text)

/** Drops all warnings of this thread until `trial` ends. Use it for work that is repeated afterwards with the real input. */
export async function withoutWarnings(trial: () => Promise<void>): Promise<void> {
  trials++
  try {
    await trial()
  } finally {
    trials--
  }
}

/** Lets a reused worker warn like a new one. */
export function forgetWarnings(): void {
  thread = {}
}
