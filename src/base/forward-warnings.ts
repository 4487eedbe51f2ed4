const emit = process.emitWarning.bind(process)

/** Passes tutti's warnings of this thread to `send` at once. A listener would get them only after a worker's run has ended. */
export function forwardWarnings(send: (text: string) => void): void {
  process.emitWarning = (warning: string | Error, ...rest: unknown[]) =>
    rest[0] === 'TuttiWarning' ? send(String(warning)) : emit(warning, ...(rest as []))
}
