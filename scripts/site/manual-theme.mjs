// TypeDoc's default theme, with the navigation of docs/index.md.
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { DefaultTheme, ReflectionKind } from 'typedoc'
import { at } from '../project.mjs'

export const contentsPath = 'docs/index.md'

/** The `##` headings of the contents, each with the paths that its section links to. */
function readGroups() {
  const sections = readFileSync(at(contentsPath), 'utf8').split(/^## /m).slice(1)
  return sections.map((section) => {
    const links = section.matchAll(/\]\(([^)#\s]+)/g)
    return { text: section.split('\n')[0], paths: [...new Set(Array.from(links, ([, link]) => posix.join('docs', link, '.')))] }
  })
}

export class ManualTheme extends DefaultTheme {
  buildNavigation(project) {
    const pages = new Map(project.documents.map((page) => [page.frontmatter.path, page]))
    const groups = readGroups()
    const listed = new Set([contentsPath, ...groups.flatMap(({ paths }) => paths)])
    const unlisted = [...pages.keys()].filter((path) => path.startsWith('docs/') && !listed.has(path))
    // An unlisted page of docs/NAME/ appears below docs/NAME.md or docs/NAME/index.md.
    const itemOf = (path) => {
      const below = unlisted.filter((each) => each !== path && posix.dirname(each) === path.replace(/(\/index)?\.md$/, ''))
      const children = below.map(itemOf).sort((a, b) => a.text.localeCompare(b.text, 'en'))
      return { text: pages.get(path).name, path: this.router.getFullUrl(pages.get(path)), ...(below.length > 0 && { children }) }
    }
    const manual = groups.map(({ text, paths }) => ({ text, children: paths.filter((path) => pages.has(path)).map(itemOf) }))
    const entries = super.buildNavigation(project).filter(({ kind }) => kind === ReflectionKind.Module)
    return [itemOf(contentsPath), ...manual, { text: 'API reference', path: this.router.getFullUrl(project), children: entries }]
  }
}
