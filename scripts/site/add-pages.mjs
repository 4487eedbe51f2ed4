// Finds the pages of the site by following links.
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, extname, relative } from 'node:path'
import { DocumentReflection, MinimalSourceFile, normalizePath } from 'typedoc'
import { at, filesBelow, root } from '../project.mjs'

/** TypeDoc copies these files. Source files become pages, because browsers would download them. */
const copied = /\.(json|csv|svg|png|jpe?g|gif|webp|pdf|html)$/
const pathFrom = (folder, file) => normalizePath(relative(folder, file))

/** In a narrow column, a unit must stay on the line of its number. */
const withWholeFigures = (row) => row.replaceAll(/(?<=\d) (?=[%×])|(?<=±) /g, '\u00a0')

/** The page of a folder lists its own files, and those below it that the site has anyway. */
function markdownOf(path, paths) {
  const file = at(path)
  if (statSync(file).isDirectory()) {
    const listed = filesBelow(file).filter((each) => dirname(each) === file || paths.has(pathFrom(root, each)))
    return [`# ${path}/`, ...listed.map((each) => `- [${pathFrom(file, each)}](./${pathFrom(dirname(file), each)})`)].join('\n')
  }
  const text = readFileSync(file, 'utf8')
  // The comments are notes for the tests, so the search must not find them.
  if (extname(path) === '.md') return text.replaceAll(/^<!--.*?-->/gms, '').replaceAll(/^\|.*/gm, withWholeFigures)
  const fence = '`'.repeat(6)
  return `# ${path}\n\n${fence}${extname(path) === '.ts' ? 'ts' : 'text'}\n${text.trimEnd()}\n${fence}\n`
}

/** Adds the files `starts` to the project, and all that their links lead to. Each page has its path in the repository as `frontmatter.path`. */
export function addPages(converter, project, starts) {
  const paths = new Set(starts)
  const open = [...starts]
  while (open.length > 0) {
    const path = open.shift()
    const [file, text] = [normalizePath(at(path)), markdownOf(path, paths)]
    const { content } = converter.parseRawComment(new MinimalSourceFile(text, file), project.files)
    const title = /^# (.*)/m.exec(text)?.[1].replaceAll('`', '') ?? path
    const page = new DocumentReflection(title, project, content, { path })
    // The search prefers the manual, and leaves out source files.
    page.relevanceBoost = extname(path) !== '.md' ? 0 : path.startsWith('docs/') ? 3 : 1
    project.addChild(page)
    project.registerReflection(page, undefined, file)
    for (const link of content.filter(({ kind, target }) => kind === 'relative-link' && target)) {
      const target = pathFrom(root, project.files.resolvePath(link.target))
      // A link without a target keeps its text, so `brokenLinks` reports it as it was written.
      link.target = existsSync(at(target)) ? project.files.registerAbsolute(normalizePath(at(target))).target : undefined
      if (!link.target || copied.test(target) || paths.has(target)) continue
      paths.add(target)
      // Folders come last, because their lists depend on the other pages.
      if (statSync(at(target)).isDirectory()) open.push(target)
      else open.unshift(target)
    }
  }
}
