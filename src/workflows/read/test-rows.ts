/** Holds out rows for a network or a comparison. */
import { ConfigError } from '../../base/errors.ts'
import { counted } from '../../base/text/format.ts'
import { hasUnlabelled } from '../../data/rows/unlabelled.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { RowRules } from '../../data/row-rules.ts'
import { divide } from '../../estimators/model-selection/hold-out.ts'
import { isAutomatic, parseSplit, reasonText, type SplitRule } from '../../estimators/model-selection/split-rule.ts'
import { chooseSplit } from '../../estimators/trust/choose-split.ts'

interface Holding {
  readonly split?: string | undefined
  readonly seed?: number | undefined
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules | undefined
  /** Whether the run promises differential privacy. The rows of the clients must then not decide which are held out. */
  readonly isPrivate?: boolean
  /** Receives the reason for a rule that tutti has chosen. */
  readonly note: (text: string) => void
}

/**
 * Applies `--split`, or else the rule that the checks choose. Plain rows stay as they are, and the workload holds out random ones.
 * @param mostRows - Limits the test rows of a chosen rule
 */
export function withTestRows(data: Dataset, holding: Holding, mostRows = Infinity): { readonly rows: Dataset; readonly rule: SplitRule } {
  const { split, seed = 1, rowRules } = holding
  const asked = parseSplit(split)
  if (split === undefined && (data.test || rowRules?.choosesSplit === false || holding.isPrivate)) return { rows: data, rule: asked }
  const share = split === undefined ? Math.min(asked.share, mostRows / data.rows) : asked.share
  const rule = isAutomatic(split) && !holding.isPrivate ? chooseSplit(data, share) : asked
  if (split === undefined && rule.kind === 'random') return { rows: data, rule }
  const { train, test } = divide(data, rule, seed)
  if (!test)
    throw new ConfigError(`--split: ${split} holds out none of the ${data.rows} rows — expected a share above 0%, and at least 5 rows`)
  if (rule.reason) holding.note(reasonText(rule)!)
  const unused = data.rows - train.rows - test.rows
  if (rule.kind === 'last' && unused > 0 && !hasUnlabelled(data))
    holding.note(`${counted(unused, 'row')} would link the held-out rows with the others, so they are on neither side`)
  return { rows: train, rule }
}
