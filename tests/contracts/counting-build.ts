/**
 * A copy of the package that counts work instead of timing it. Each turn of a loop, in JavaScript or in a kernel, adds a nanosecond to the
 * CPU clock, and so does each value that ONNX Runtime reads or writes. On `virtual`, `computeSeconds` is then the same in every run.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import binaryen from 'assemblyscript/binaryen'
import { parseSync, Visitor } from 'rolldown/utils'

const counters = [
  'var turns$ = (globalThis.countedTurns ??= new Float64Array(1));',
  "var kernelTurns$ = (globalThis.countedKernelTurns ??= new WebAssembly.Global({ value: 'f64', mutable: true }, 0));",
].join('')

/** Each of these texts must occur in the build. */
const patches: readonly (readonly [RegExp, string])[] = [
  [/function cpuSeconds\(\) \{/, '$& return (turns$$[0] + kernelTurns$$.value) / 1e9;'],
  [/\{ env: \{ memory/g, '$&, turns: kernelTurns$$'],
  // Messages have their own count, and the start is no work.
  [/const (start|letter|leastStep)Seconds = [-.\de]+/g, 'const $1Seconds = 1e-9'],
  [/const how = this.#shrinks/, 'for (const { data } of kept) turns$$[0] += data?.length ?? 0; $&'],
]

function withCountedLoops(source: string): string {
  const inserts: [at: number, text: string][] = []
  const count = ({ body }: { body: { start: number; end: number } }) => void inserts.push([body.start, '{turns$[0]++;'], [body.end, '}'])
  const visitor = new Visitor({ ForStatement: count, ForOfStatement: count, WhileStatement: count, DoWhileStatement: count })
  visitor.visit(parseSync('chunk.js', source).program)
  inserts.sort(([a], [b]) => a - b)
  const parts = inserts.map(([at, text], index) => source.slice(inserts[index - 1]?.[0] ?? 0, at) + text)
  return parts.join('') + source.slice(inserts.at(-1)?.[0] ?? 0)
}

function countKernelLoops(file: string): void {
  const kernels = binaryen.readBinary(readFileSync(file))
  kernels.runPasses(['log-execution'])
  // The pass calls an imported function. A call of JavaScript would take longer than most turns.
  const { f64, i32, none } = binaryen
  kernels.removeFunction('log_execution')
  kernels.addGlobalImport('turns', 'env', 'turns', f64, true)
  const count = kernels.global.set('turns', kernels.f64.add(kernels.global.get('turns', f64), kernels.f64.const(1)))
  kernels.addFunction('log_execution', i32, none, [], count)
  writeFileSync(file, kernels.emitBinary())
  kernels.dispose()
}

/** @returns the folder of the copy, which the caller removes */
export function countingBuild(): string {
  const root = mkdtempSync(join(tmpdir(), 'tutti-counting-'))
  const dist = join(root, 'dist')
  cpSync('dist', dist, { recursive: true, filter: (path) => !/^dist.(vendor|commonjs)$|\.(d\.ts|cache|flags)$/.test(path) })
  for (const name of ['package.json', 'node_modules', 'dist/vendor']) symlinkSync(resolve(name), join(root, name))
  countKernelLoops(join(dist, 'base/kernels/kernels.wasm'))

  const unused = new Set(patches)
  const scripts = readdirSync(join(dist, 'shared')).map((name) => `shared/${name}`)
  for (const name of [...scripts, 'base/kernels/kernel-thread-entry.js']) {
    let source = withCountedLoops(readFileSync(join(dist, name), 'utf8'))
    for (const patch of patches.filter(([pattern]) => source.search(pattern) >= 0)) {
      source = source.replace(...patch)
      unused.delete(patch)
    }
    writeFileSync(join(dist, name), counters + source)
  }
  for (const [pattern] of unused) throw new Error(`counting build: dist/ has no ${pattern} (update the pattern)`)
  return root
}
