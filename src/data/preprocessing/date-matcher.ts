import { shownText } from '../../base/text/fault-text.ts'
import { warnOnce } from '../../base/warn.ts'
import { centuryShift } from '../dates/century.ts'
import { type DateOrder, isLocal } from '../dates/date-order.ts'

/** Converts days that a reader has parsed by its `own` rules to those of a training column, and warns where that is impossible. */
export function dateMatcher(
  own: DateOrder,
  trained: { readonly name: string; readonly date?: DateOrder },
): ((days: number) => number) | undefined {
  const warn = (text: string): void => warnOnce(trained, shownText(`data: column ${trained.name} had ${text}`))
  if (!trained.date) warn('numbers in training, so its dates count as days since 1970-01-01 (give numbers instead)')
  else if (isLocal(trained.date) && !isLocal(own))
    warn("local times in training, so times in UTC count as local (write their offsets, and read them with zones: 'local')")
  else if (isLocal(own) && !isLocal(trained.date)) warn("times in UTC in training, but these are local (read them with zones: 'utc')")
  return centuryShift(own, trained.date)
}
