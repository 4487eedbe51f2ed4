#!/usr/bin/env node
// Writes docs/operators.md from the table of operators (dist/), their test cases and the doc comments of their rules (src/).
// `--check` writes nothing, and exits with 1 if the page is out of date. Run `npm run build` first.
import { readFileSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { pathToFileURL } from 'node:url'
import { at, filesBelow } from './project.mjs'

const target = at('docs/operators.md')

export function operatorsPage(ops, primitives, cases) {
  const sources = filesBelow(at('src/nn/graph/ops')).filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
  const rules = sources.map((file) => ({ file, text: readFileSync(file, 'utf8') }))
  const found = Object.entries(ops).map(([name, rule]) => {
    const home = rules.find(({ text }) => declaration(name).test(text))
    return {
      name,
      file: home === undefined ? '' : basename(home.file),
      title: home === undefined ? '' : headOf(home.text),
      text: home === undefined ? '' : commentOf(home.text, name),
      gradient: rule.gradient === undefined ? '' : 'yes',
      primitive: primitives.includes(name) ? 'yes' : '',
      cases: cases.filter(({ op }) => op === name).length,
    }
  })
  const files = [...new Set(found.map(({ file }) => file))].sort()
  const sections = files.map((file) => {
    const own = found.filter((operator) => operator.file === file)
    return [
      `## ${file.replace('.ts', '')}`,
      ...(own[0].title === '' ? [] : [own[0].title]),
      [
        '| operator | computes | gradient | oneDNN | cases |',
        '|---|---|---|---|---|',
        ...own.map((each) => `| \`${each.name}\` | ${cell(each.text)} | ${each.gradient} | ${each.primitive} | ${each.cases} |`),
      ].join('\n'),
    ].join('\n\n')
  })
  return (
    [
      '# Operators',
      'Written by `node scripts/docs-operators.mjs` from the rules in `src/nn/graph/ops`; do not edit.',
      'Graphs consist of these operators. Each has a shape rule, a translation to ONNX and a float64 reference implementation. ' +
        'The column *gradient* marks those that can be differentiated, and *oneDNN* those that can run on that library for some shapes. ' +
        '*cases* counts the tests that compare each backend with the reference, and each gradient with central differences.',
      `${found.length} operators, ${found.reduce((sum, each) => sum + each.cases, 0)} cases.`,
      ...sections,
      '',
    ]
      .join('\n\n')
      .trimEnd() + '\n'
  )
}

/** Matches the declaration of an operator, alone or as a pair with its gradient. */
function declaration(name) {
  return new RegExp(`^export const (?:\\[[^\\]]*)?\\b${name}\\b`, 'm')
}

/** The doc comment in front of `export const NAME`, as one line. */
function commentOf(text, name) {
  const before = text.slice(0, text.search(declaration(name)))
  const comment = /\/\*\*((?:(?!\/\*\*)[\s\S])*?)\*\/\s*$/.exec(before)
  return comment === null ? '' : plain(comment[1])
}

/** The comment at the head of a file, as one line. */
function headOf(text) {
  const comment = /^\/\*\*([\s\S]*?)\*\/\n(?:import|\n)/.exec(text)
  return comment === null ? '' : plain(comment[1])
}

function plain(comment) {
  return comment
    .split('\n')
    .map((line) => line.replace(/^\s*\*? ?/, '').trim())
    .join(' ')
    .replaceAll(/\{@link (\w+)\}/g, '`$1`')
    .replaceAll(/ @see /g, ' See ')
    .trim()
}

function cell(text) {
  return text.replaceAll('|', '\\|')
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const { ops } = await import(pathToFileURL(at('dist/nn/graph/ops/table.js')).href)
  const { dnnRules } = await import(pathToFileURL(at('dist/nn/runtime/onednn/rules/table.js')).href)
  const { cases } = await import('../tests/operator-cases/index.ts')
  const page = operatorsPage(ops, Object.keys(dnnRules), cases)
  if (!process.argv.includes('--check')) writeFileSync(target, page)
  else if (readFileSync(target, 'utf8') !== page) {
    process.stderr.write('docs/operators.md is out of date (run npm run docs)\n')
    process.exitCode = 1
  }
}
