const said = new Set<string>()
let trials = 0

/** Warns the user, for example that a score is undefined for some rows. Each text is emitted once per thread. */
export function warn(text: string): void {
  if (trials > 0 || said.has(text)) return
  said.add(text)
  process.emitWarning(text, 'TuttiWarning')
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

/** Lets a reused worker warn like a new one. */
export const forgetWarnings = (): void => said.clear()
