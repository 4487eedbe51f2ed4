/** Checks that the links, commands, flags, scripts and error codes in the manual exist, and that generated pages are up to date. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { slowExcept } from '../slow.ts'
import { createProgram } from '../../dist/cli/program.js'
import { commandsIn, pages, pagesBelow, root } from './pages.ts'

const withoutCode = (text: string): string => text.replaceAll(/```[\s\S]*?```/g, '').replaceAll(/`[^`\n]*`/g, '')

/** The anchor that a heading gets on GitHub. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(/\s/g, '-')

describe.each(pages)('$path', (page) => {
  const { path, text } = page
  it('links to files and headings that exist', () => {
    const dead: string[] = []
    for (const [, target] of withoutCode(text).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (target === undefined || /^[a-z]+:/.test(target)) continue
      const [file = '', anchor] = target.split('#')
      const full = file === '' ? join(root, path) : join(root, dirname(path), file)
      if (!existsSync(full)) dead.push(target)
      else if (anchor !== undefined) {
        const anchors = [...readFileSync(full, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading]) => anchorOf(heading ?? ''))
        if (!anchors.includes(anchor)) dead.push(target)
      }
    }
    expect(dead).toEqual([])
  })

  it('shows commands that exist', () => {
    expect(commandsIn(page).flatMap(faultsOf)).toEqual([])
  })
})

const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: Record<string, string> }
const sink = { write: () => true }
const program = createProgram({ output: { stdout: sink, stderr: sink, json: false }, interrupts() {}, endWith() {} } as never)

function faultsOf(line: string): string[] {
  const own = /^(?:(?:mpirun|srun) .*?)?(?:npm run -s tutti -- |npx tutti |tutti )(.*)$/.exec(line)?.[1]
  const file = /^(?:tutti exec|node) ((?:examples|scripts)\/\S+)/.exec(line)?.[1]
  if (file !== undefined && !existsSync(join(root, file))) return [`${line}: no such file`]
  if (own !== undefined) return commandFaults(own, line)
  const script = /^npm (?:run (?:-s )?([\w:-]+)|(start|test))/.exec(line)
  const name = script?.[1] ?? script?.[2]
  return name !== undefined && scripts[name] === undefined ? [`${line}: no such script`] : []
}

function commandFaults(text: string, line: string): string[] {
  const [name = '', ...rest] = text.split(/\s+/)
  if (name === '' || name.startsWith('-') || name === 'ARGS') return []
  const command = program.commands.find((each) => each.name() === name)
  if (command === undefined) return [`${line}: no such command`]
  if (name === 'exec') return []
  // Unknown options before the command belong to sbatch.
  if (name === 'submit') return commandFaults(rest.slice(rest.indexOf('--') + 1).join(' '), line)
  const known = new Set([
    '--help',
    ...[command, ...command.commands].flatMap((each) => each.options.flatMap(({ long, short }) => [long, short])),
  ])
  const isValue = (i: number) => rest[i - 1] === '--mpirun-arg'
  return rest.filter((word, i) => word.startsWith('-') && !isValue(i) && !known.has(word)).map((flag) => `${line}: no option ${flag}`)
}

describe('generated pages', () => {
  it('every system has an up-to-date page', () => {
    const { status, stderr } = spawnSync(process.execPath, [join(root, 'scripts/docs-systems.mjs'), '--check'], { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
  })

  it('the page of the operators is up to date', () => {
    const { status, stderr } = spawnSync(process.execPath, [join(root, 'scripts/docs-operators.mjs'), '--check'], { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
  })

  it.each(['layers', 'measured', 'options', 'suite'])('the pages that docs-%s writes are up to date', slowExcept(1), (name) => {
    const { status, stderr } = spawnSync(process.execPath, [join(root, `scripts/docs-${name}.mjs`), '--check'], { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
  })

  it('the models of the page of networks can be built', () => {
    const text = readFileSync(join(root, 'docs/networks.md'), 'utf8')
    const blocks = [...text.matchAll(/```ts\n([\s\S]*?)```/g)]
      .map(([, block]) => block ?? '')
      .filter((block) => block.includes('nn.model('))
    expect(blocks).toHaveLength(2)
    for (const block of blocks) {
      const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', block], { cwd: root, encoding: 'utf8' })
      expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    }
  })

  it('every error code has a section', () => {
    const source = readFileSync(join(root, 'src/base/errors.ts'), 'utf8')
    const union = /export type ErrorCode =([\s\S]*?)\n\n/.exec(source)?.[1] ?? ''
    const codes = [...union.matchAll(/'(\w+)'/g)].map(([, code]) => code)
    const sections = [...readFileSync(join(root, 'docs/errors.md'), 'utf8').matchAll(/^## (\w+)$/gm)].map(([, title]) => title)
    expect(codes.length).toBeGreaterThan(0)
    expect(sections).toEqual(codes)
  })

  it('every page can be reached from the start page', () => {
    const reached = new Set<string>()
    const open = ['docs/index.md']
    for (let path = open.pop(); path !== undefined; path = open.pop()) {
      if (reached.has(path) || !existsSync(join(root, path))) continue
      reached.add(path)
      for (const [, file] of readFileSync(join(root, path), 'utf8').matchAll(/\]\(([^)#\s]+\.md)/g)) {
        if (file !== undefined && !/^[a-z]+:/.test(file)) open.push(relative(root, join(root, dirname(path), file)))
      }
    }
    expect(pagesBelow('docs').filter((page) => !reached.has(page))).toEqual([])
  })
})

it('no how-to page is much longer than 1,000 words', () => {
  const numWords = (text: string): number => text.replaceAll(/<!--[\s\S]*?-->/g, '').split(/\s+/).length
  expect(pages.filter(({ path, text }) => path.startsWith('docs/how-to/') && numWords(text) > 1100).map(({ path }) => path)).toEqual([])
})

it('the README, the tutorial, the how-to pages and the examples teach only load and predictRows', () => {
  const examples = readdirSync(join(root, 'examples')).map((name) => `examples/${name}`)
  const teaching = ['README.md', 'docs/tutorial.md', ...pagesBelow('docs/how-to'), ...examples.filter((path) => path.endsWith('.ts'))]
  const others = /\bload(Model|Estimator|Policy|Pretrained)\b|StreamModel\.load|OnnxModel\.read|\.(predict|predictNames|predictProba|act)\(/
  expect(teaching.filter((path) => others.test(readFileSync(join(root, path), 'utf8')))).toEqual([])
})
