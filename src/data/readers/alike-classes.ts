/** Classes that are spelled differently but mean the same, such as `yes` and `Yes`. */
import { listed } from '../../base/text/fault-text.ts'
import { excerpt } from '../files/file-fault.ts'
import { foldCase } from '../spellings.ts'

const [yes, no] = [/^(1|true|yes|y)$/i, /^(0|false|no|n)$/i]

/** Returns a form that is equal for alike names. Single letters may differ in case, unless the classes are answers to one question. */
function keyAmong(classes: readonly string[]): (name: string) => string {
  const areAnswers =
    classes.every((name) => yes.test(name) || no.test(name)) && [yes, no].every((form) => classes.some((name) => form.test(name)))
  return (name) => {
    if (areAnswers && (yes.test(name) || no.test(name))) return String(yes.test(name))
    return name.length > 1 ? foldCase(name).replaceAll(/\s/g, '') : name
  }
}

/** Gives each class the spelling of the first one that is alike. */
export function withFirstSpelling(classes: readonly string[]): string[] {
  const keyOf = keyAmong(classes)
  const firsts = new Map<string, string>()
  return classes.map((name) => firsts.getOrInsert(keyOf(name), name))
}

/** Returns a function that gives the position of the only class that is like a text, or else undefined. */
export function alikeFinder(classes: readonly string[]): (text: string) => number | undefined {
  const keyOf = keyAmong(classes)
  const places = new Map<string, number | undefined>()
  for (const [at, key] of classes.map(keyOf).entries()) places.set(key, places.has(key) ? undefined : at)
  return (text) => places.get(keyOf(text))
}

/** Lists the groups of alike classes for a message. Undefined if there are none. */
export function alikeText(classes: readonly string[]): string | undefined {
  const groups = [...Map.groupBy(new Set(classes), keyAmong(classes)).values()].filter(({ length }) => length > 1)
  return groups.length > 0 ? listed(groups.map((names) => names.slice(0, 5).map(excerpt).join(' and '))) : undefined
}

/** The note about alike classes that stay apart. */
export function alikeClasses(classes: readonly string[] = []): string[] {
  const alike = alikeText(classes)
  return alike === undefined ? [] : [`${alike} are learned as separate classes (if they mean the same, write them alike)`]
}
