/**
 * The only way to warn. A warning gives information, or says what tutti has repaired. If an input has two readings, throw an error that
 * names the option that decides, because a warning would leave a wrong result.
 *
 * A warning belongs to a call or to a model, which says each text once. The next call or model says it again.
 */

/** A text may quote a value, so a model that serves for months would otherwise collect texts without end. */
const maxTextsPerOwner = 1000

const saidBy = new WeakMap<object, Set<string>>()
/** The open scopes of this thread. Together, they are one owner. */
const scopes = new Set<Disposable>()
let trials = 0

/** Adds a text to those of its owner. @returns whether it is new */
function remember(owner: object, text: string): boolean {
  const said = saidBy.get(owner) ?? new Set<string>()
  if (said.has(text)) return false
  if (said.size === maxTextsPerOwner) said.delete(said.values().next().value!)
  saidBy.set(owner, said.add(text))
  return true
}

/** Warns the user, for example that a score is undefined for some rows. Within a {@link warningScope}, each text is emitted once. */
export function warn(text: string): void {
  if (trials === 0 && (scopes.size === 0 || remember(scopes, text))) process.emitWarning(text, 'TuttiWarning')
}

/** Warns of something that would be lost, and hands it to the listeners as fields of the warning. No scope holds it back. */
export function warnOfLoss(text: string, lost: object): void {
  process.emitWarning(Object.assign(new Error(text), { name: 'TuttiWarning', ...lost }))
}

/** Tells the user of something that is no problem, such as a transfer. It travels like a warning, so it also arrives from other threads. */
export function note(text: string): void {
  warn(`note: ${text}`)
}

/** The line that a terminal shows for a warning or a note. */
export const warningLine = (text: string): string => (text.startsWith('note: ') ? text : `warning: ${text}`)

/** Like {@link warn}, unless the text is among the last 1,000 of `owner`, such as a model. */
export function warnOnce(owner: object, text: string): void {
  // If a scope holds the text back, the owner may still say it later.
  if (trials === 0 && !saidBy.get(scopes)?.has(text) && remember(owner, text)) warn(text)
}

/**
 * Repeats no warning until the result is disposed. Open it in a call that repeats its work, such as a cross-validation.
 * Calls that overlap in time share their texts, as nested calls do. Only `AsyncLocalStorage` could tell them apart.
 */
export function warningScope(): Disposable {
  const scope = {
    [Symbol.dispose]() {
      scopes.delete(scope)
      if (scopes.size === 0) saidBy.delete(scopes)
    },
  }
  scopes.add(scope)
  return scope
}

/** Drops all warnings of this thread until `trial` ends. Use it for work that is repeated afterwards with the real input. */
export async function withoutWarnings(trial: () => Promise<void>): Promise<void> {
  trials++
  try {
    await trial()
  } finally {
    trials--
  }
}
