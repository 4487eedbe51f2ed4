/** A system can be written outside the package: everything that our own systems import is exported by a public entry. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript-6'
import { expect, it } from 'vitest'
import { overlay, sendToNeighbours, tellNeighbours } from '../../dist/systems/index.js'

const source = fileURLToPath(new URL('../../src', import.meta.url))
const manifest = JSON.parse(readFileSync(join(source, '../package.json'), 'utf8')) as { exports: Record<string, { default?: string }> }

/** The arithmetic of single families of models is internal. */
const internal = ['learners', 'kernels']

const parsed = new Map<string, ts.SourceFile>()

/** The names that a file imports from, or re-exports from, other files of src/. `*` means all names. */
function linksOf(file: string, kind: 'import' | 'export'): { file: string; name: string; as: string }[] {
  if (!parsed.has(file)) parsed.set(file, ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest))
  return parsed.get(file)!.statements.flatMap((node) => {
    if (!((kind === 'import' && ts.isImportDeclaration(node)) || (kind === 'export' && ts.isExportDeclaration(node)))) return []
    const path = (node.moduleSpecifier as ts.StringLiteral | undefined)?.text
    if (!path?.startsWith('.')) return []
    const names = ts.isImportDeclaration(node) ? node.importClause?.namedBindings : node.exportClause
    const from = join(dirname(file), path)
    if (!names || !('elements' in names)) return [{ file: from, name: '*', as: '*' }]
    return names.elements.map((each) => ({ file: from, name: (each.propertyName ?? each.name).text, as: each.name.text }))
  })
}

it('exports everything that the systems of this package import from shared parts', () => {
  const exported = new Set<string>()
  const add = (file: string, name: string): void => {
    if (exported.has(`${file} ${name}`)) return
    exported.add(`${file} ${name}`)
    for (const link of linksOf(file, 'export'))
      if (link.as === '*') add(link.file, name)
      else if (name === '*' || name === link.as) add(link.file, link.name)
  }
  for (const { default: path } of Object.values(manifest.exports))
    if (path) add(join(source, path.replace('./dist', '').replace(/\.js$/, '.ts')), '*')

  const folder = join(source, 'systems')
  const imports = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.includes(sep) && file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .flatMap((file) => linksOf(join(folder, file), 'import').filter((link) => dirname(link.file) !== dirname(join(folder, file))))
    .filter(({ file }) => !internal.includes(relative(source, file).split(sep)[0]!))
  const hidden = imports.filter(({ file, name }) => !exported.has(`${file} ${name}`) && !exported.has(`${file} *`))
  expect(imports.length).toBeGreaterThan(100)
  expect(new Set(hidden.map(({ file, name }) => `${relative(source, file)}: ${name}`)), 'add them to building-blocks.ts').toEqual(new Set())
})

it('sendToNeighbours with onlyChanges equals tellNeighbours with onlyNews', () => {
  const ring = overlay('ring', 4)
  const changes = sendToNeighbours(ring, 'x', { onlyChanges: true })
  expect(changes).toEqual(tellNeighbours(ring, 'x', { onlyNews: true }))
  expect(changes).not.toEqual(sendToNeighbours(ring, 'x'))
})
