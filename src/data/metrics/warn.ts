const said = new Set<string>()

/** Warns about rows, for example that a score is undefined for them. Each text is emitted once per process. */
export function warn(text: string): void {
  if (said.has(text)) return
  said.add(text)
  process.emitWarning(text, 'TuttiWarning')
}
