import { ConfigError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { isNumber } from '../../data/preprocessing/table.ts'
import { estimatorClasses } from '../../estimators/choose-estimator.ts'
import { offers } from '../shared/offered.ts'
import type { Selection } from '../shared/selection.ts'
import { classesAdvice } from './agree.ts'

/** @throws {ConfigError} with advice that holds between sites, unless the estimator with this id can learn the target */
export function requireTaskOf(id: string, { target, epsilon }: Selection): void {
  const byTask = estimatorClasses(id)
  const task = target?.classes ? 'classes' : 'values'
  if (!target || 'nothing' in byTask || task in byTask) return
  const others = offers(task).flatMap((other) => (epsilon === undefined || other.addsNoise ? other.id : []))
  const problem = `sites: ${id} does not learn ${task}, which ${target.name} holds — expected ${others.join(', ')}`
  if (!target.classes) throw new ConfigError(shownText(`${problem} (${classesAdvice})`))
  const mayBeValues = epsilon === undefined && target.classes.every(isNumber)
  throw new ConfigError(shownText(mayBeValues ? `${problem} (--task values learns its numbers)` : problem))
}
