import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inflateSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { brokenLinks } from '../../scripts/site/broken-links.mjs'
import { pagesBelow, root } from '../docs/pages.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** TypeDoc stores its navigation and its index as compressed JSON, so this test needs no browser. */
function dataOf<T>(name: string): T {
  const base64 = read(`.build/site/assets/${name}.js`).split('"')[1]!
  return JSON.parse(inflateSync(Buffer.from(base64, 'base64')).toString())
}

it('npm run docs:site builds all pages and entries, with a search and without a broken link', () => {
  const { status, stderr } = spawnSync(process.execPath, ['scripts/docs-site.mjs'], { cwd: root, encoding: 'utf8' })
  expect(status, stderr).toBe(0)
  expect(read('scripts/site/package-lock.json')).not.toContain('"resolved"')

  const [, ...groups] = dataOf<{ text: string; children: { text: string }[] }[]>('navigation')
  expect(groups.map(({ text }) => text)).toEqual([...(read('docs/index.md').match(/(?<=^## ).*/gm) ?? []), 'API reference'])
  const entries = Object.keys(JSON.parse(read('package.json')).exports).filter((key) => key !== './package.json')
  expect(groups.at(-1)!.children.map(({ text }) => text)).toEqual(entries.map((key) => key.replace('.', 'tutti')).sort())

  const { rows, index } = dataOf<{ rows: { url: string }[]; index: { invertedIndex: [string][] } }>('search')
  const urls = new Set(rows.map(({ url }) => url))
  const wanted = [...pagesBelow('docs').map((path) => path.replace(/md$/, 'html')), 'api/functions/tutti.fit.html']
  expect(wanted.filter((url) => !urls.has(url))).toEqual([])
  expect(index.invertedIndex.map(([word]) => word)).toContain('sbatch')
  expect(read('.build/site/api/functions/tutti.fit.html').match(/Runs a classical system/g)).toHaveLength(1)
})

it('names missing files, pictures and anchors', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-site-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'a.html'), '<a id="é" href="#%C3%A9"><a href="a.html#b"><a href="b.html"><img src="b.png">')
  expect(brokenLinks(folder)).toEqual([
    'broken link in a.html — expected an existing anchor, got a.html#b',
    'broken link in a.html — expected an existing file, got b.html',
    'broken link in a.html — expected an existing file, got b.png',
  ])
})
