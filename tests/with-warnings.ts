import { setImmediate } from 'node:timers/promises'

/** The result of some work, and the warnings of the process during it, one in each line. */
export async function withWarnings<Result>(work: () => Result): Promise<{ result: Awaited<Result>; warnings: string }> {
  const messages: string[] = []
  const listen = ({ message }: Error): void => void messages.push(message)
  await setImmediate()
  process.on('warning', listen)
  try {
    const result = await work()
    await setImmediate()
    return { result, warnings: messages.join('\n') }
  } finally {
    process.off('warning', listen)
  }
}
