/** The scores on the rows of this site. Its owner always sees them. They leave only with the rule `share`. */
import { errorToJSON } from '../../base/errors.ts'
import { counted } from '../../base/text/format.ts'
import { mainScore, usualTarget } from '../../estimators/trust/held-out-scores.ts'
import { mainScoreText } from '../../estimators/trust/site-findings.ts'
import { classTally, valueTally } from '../../estimators/trust/tally.ts'
import type { OwnScores } from '../shared/score-request.ts'
import type { ScoredRows } from '../shared/scores.ts'
import type { Sum } from './site-attempt.ts'
import type { Task } from './task.ts'

/**
 * The total minus the shared scores is the score of the other sites. So each of those objects if they are fewer than its `leastSites`,
 * and then no site shares. The objections are the last sum of the request.
 */
export async function mayShare({ rules, note }: Task, sum: Sum): Promise<boolean> {
  const { share, leastSites } = rules
  const [sharing = 0, others = 0] = await sum(Int32Array.of(Number(share), Number(!share)))
  const [objections] = await sum(Int32Array.of(Number(!share && sharing > 0 && others < leastSites)))
  if (share && objections !== 0) note('your scores stay here, because with the total they would reveal those of sites that do not share')
  return share && objections === 0
}

/** @param predictAlone - Predicts the scored rows with a model of this site alone. If it fails, only the owner learns why. */
export async function tellOwnScores(
  { note, attempt }: Task,
  scored: ScoredRows,
  predictAlone?: () => Promise<ArrayLike<number>>,
): Promise<OwnScores | undefined> {
  const { classes, rows } = scored.rows
  const together = scoreOf(scored)
  if (together === undefined) return undefined
  const predicted = await predictAlone?.().catch((error: unknown) => {
    attempt.signal.throwIfAborted()
    note(`no model of your rows alone was fitted: ${errorToJSON(error).message}`)
    return undefined
  })
  const alone = predicted && scoreOf({ ...scored, predicted })
  const shown = (value: number): string => mainScoreText(classes ? 'classes' : 'values', value)
  const where = predictAlone ? `your ${counted(rows, 'held-out row')}` : `your ${counted(rows, 'scored row')}, which it may have seen`
  const beside = alone === undefined ? '' : `; a model of your rows alone has ${shown(alone)}`
  note(`the group's model has an ${classes ? 'accuracy' : 'R²'} of ${shown(together)} on ${where}${beside}`)
  return { together, alone }
}

/** The accuracy or R², if it is a finite number. */
function scoreOf({ rows, truth, predicted }: ScoredRows): number | undefined {
  const usual = usualTarget(rows)
  const tally = rows.classes ? classTally(rows.classes, usual) : valueTally(usual, usual)
  for (let row = 0; row < rows.rows; row++) tally.add(predicted[row]!, truth[row]!, 1)
  const score = mainScore(tally.scores())
  return Number.isFinite(score) ? score : undefined
}
