/** The result of a call, and the messages of the warnings that it emits. They are not printed. */
export async function withWarnings<Result>(call: () => Result): Promise<{ result: Awaited<Result>; warnings: string[] }> {
  const { emitWarning } = process
  const warnings: string[] = []
  process.emitWarning = (warning: string | Error) => void warnings.push(String(warning))
  try {
    return { result: await call(), warnings }
  } finally {
    process.emitWarning = emitWarning
  }
}
