const said = new Set<string>()

/** Warns the user, for example that a score is undefined for some rows. Each text is emitted once per thread. */
export function warn(text: string): void {
  if (said.has(text)) return
  said.add(text)
  process.emitWarning(text, 'TuttiWarning')
}

/** Lets a reused worker warn like a new one. */
export const forgetWarnings = (): void => said.clear()
