/** A report may have parts of several versions of the suite. Each version gets its own tables and figures. */
import { groupBy } from '../../base/group-by.ts'
import { joinWords } from '../../base/text/format.ts'
import { type Figure, nameOf, type Section, type Table } from '../publish/section.ts'
import type { PartFile } from './part-file.ts'
import { suiteVersion } from './presets.ts'

/** The parts of each version, the newest first. */
export function byVersion(parts: readonly PartFile[]): [PartFile, ...PartFile[]][] {
  return groupBy(parts, ({ version }) => version).toSorted(([a], [b]) => b.version - a.version)
}

/** Says which parts have an earlier version. Undefined if none has. */
export function versionNoteOf(parts: readonly PartFile[]): string | undefined {
  const earlier = byVersion(parts).filter(([{ version }]) => version < suiteVersion)
  if (earlier.length === 0) return undefined
  const sentences = earlier.map((alike) =>
    alike.length === parts.length
      ? `All results are from version ${alike[0].version} of the suite.`
      : `These parts have results from version ${alike[0].version} of the suite: ${joinWords(alike.map(({ part }) => part))}.`,
  )
  return `${sentences.join(' ')} They show the systems as they were then, and are judged by the rules of version ${suiteVersion}. Each table names its version, and no table or verdict mixes two.`
}

type VersionedSection = Section & { readonly version: number }

/** Joins the sections with the same name. The first gives the text, and a later table or figure gets its version if its name is taken. */
export function joinedSections(sections: readonly VersionedSection[]): Section[] {
  return groupBy(sections, ({ name }) => name).map((alike) => ({
    ...alike[0],
    tables: joinedViews(alike, ({ tables }) => tables),
    figures: joinedViews(alike, ({ figures }) => figures),
  }))
}

function joinedViews<View extends Table | Figure>(sections: readonly VersionedSection[], pick: (of: Section) => readonly View[]): View[] {
  const all = sections.flatMap((section) => pick(section).map((view) => ({ view, version: section.version })))
  return groupBy(all, ({ view }) => view.name).flatMap(([first, ...others]) => [
    first.view,
    ...others.map(({ view, version }) => ({
      ...view,
      name: nameOf(view.name, 'suite', version),
      title: `${view.title}, suite ${version}`,
    })),
  ])
}
