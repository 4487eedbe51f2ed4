import { withoutWording } from '../../record.ts'

const lasting = ['status', 'steps', 'finalLoss', 'finalMetric', 'accuracy', 'confusion', 'estimator', 'testScores']

/** The fields of a command's JSON that depend neither on times nor on paths. */
export const outcomeOf = (printed: unknown): object =>
  Object.fromEntries(Object.entries(printed as object).filter(([name]) => lasting.includes(name)))

/** The JSON of a command without its times and paths. */
export function answerOf(printed: unknown): unknown {
  const { stages: _, ...answer } = printed as Record<string, unknown>
  return JSON.parse(
    JSON.stringify(withoutWording(answer), (name, value) => (/seconds$|^(chart|out|files?|pictures)$/i.test(name) ? undefined : value)),
  )
}
