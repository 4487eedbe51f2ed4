import { listed } from '../../base/text/fault-text.ts'
import { excerpt } from '../files/file-fault.ts'

/** The note about classes that differ only in case or spaces, or are several spellings of yes and no. Single letters may differ in case. */
export function alikeClasses(classes: readonly string[] = []): string[] {
  const [yes, no] = [/^(1|true|yes|y)$/i, /^(0|false|no|n)$/i]
  const areAnswers = classes.length <= 10 && classes.filter((name) => !yes.test(name) && !no.test(name)).length <= 1
  const groups = new Map<string, string[]>()
  for (const name of classes) {
    const plain = name.length > 1 ? name.toLowerCase().replaceAll(/\s/g, '') : name
    const key = areAnswers ? plain.replace(yes, 'yes').replace(no, 'no') : plain
    groups.set(key, [...(groups.get(key) ?? []).slice(0, 4), name])
  }
  const alike = [...groups.values()].filter(({ length }) => length > 1).map((names) => names.map(excerpt).join(' and '))
  return alike.length === 0 ? [] : [`${listed(alike)} are learned as separate classes (if they mean the same, write them alike)`]
}
