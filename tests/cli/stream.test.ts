/** `tutti stream` with pipes and signals. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { readRun } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { header, linesOf, rowsOf } from '../stream/rows.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('cli-stream')
const at = (name: string): string => join(folder, name)
const rows = rowsOf(3000, 2000)

/** Starts the command with pipes. `next` resolves with the next line of standard output that has a text. */
function start(...args: string[]) {
  const child = spawn(process.execPath, [fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url)), 'stream', ...args])
  onTestFinished(() => void child.kill('SIGKILL'))
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
  child.stdin.on('error', () => {})
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const next = async (text = ''): Promise<string> => {
    for (let line = await lines.next(); !line.done; line = await lines.next()) if (line.value.includes(text)) return line.value
    throw new Error(`ended without printing ${text}: ${stderr}`)
  }
  return { child, next, ended: once(child, 'close').then(([exitCode]) => ({ exitCode: exitCode as number | null, stderr })) }
}

it('prints predictions and reports the rest on standard error, and tutti predict uses its model', async () => {
  writeFileSync(at('rows.csv'), `${header}${linesOf(rows)}oops,1,red,low\n1,2,"=a,b",\n`)
  const { exitCode, stdout, stderr } = await tutti(
    'stream',
    at('rows.csv'),
    '--target',
    'y',
    '--on-drift',
    'reset',
    '--bad-rows',
    'skip',
    '--out',
    at('run'),
  )
  expect(exitCode, stderr).toBe(0)
  expect(stdout).toMatch(/^row,class,probability\n1,,\n.*\n3000,\w+,[\d.]+\n3002,high,[\d.]+\n$/s)
  expect(stderr).toMatch(/^skipped row 3001 \(line 3002\): a cannot be read — expected a number.*'oops'$/m)
  expect(stderr).toMatch(/^drift at row 20\d\d: .*a new model starts$/m)
  expect(stderr).toMatch(/^3,002 rows \(1 bad\), .* rows\/s, accuracy .* %, window .* %, kappa .*, 1 drift$/m)
  expect(stderr).toMatch(/^the model is better than always predicting the most frequent class \(accuracy [\d.]+ %\)$/m)

  writeFileSync(at('new.csv'), 'id,colour,b,a\nN1,"=a,b",2,1\n')
  const predicted = await tutti('predict', at('run'), at('new.csv'), '--keep', 'id')
  expect(predicted.stdout).toBe(`N1,high,${Number(stdout.trimEnd().split(',').at(-1))}\n`)
  expect((await tutti('stream', at('rows.csv'), '--out', at('run'))).stderr).toContain('tutti stream --resume')
  expect((await tutti('explain', at('run'))).stderr).toContain('got the model of a stream')
})

it('counts the rows that it does not learn, and tutti predict names new categories', slow, async () => {
  const lines = rows.slice(0, 600).map(({ a, colour }, row) => `${colour},shop${row % 60},${row === 300 ? 1e6 : a}\n`)
  writeFileSync(at('shops.csv'), `colour,shop,y\n${lines.join('')}`)
  const { stderr } = await tutti('stream', at('shops.csv'), '--out', at('shops'))
  expect(stderr).toContain('the score counts 1 row with extreme values')
  expect(stderr).toContain('the model is about as good as always predicting the mean')
  // The stream has seen shop59, although it has no code of its own.
  writeFileSync(at('asked.csv'), 'colour,shop\nRed,shop1\nred,shop59\n')
  expect((await tutti('predict', at('shops'), at('asked.csv'))).stderr).toMatch(/^1 of 2 rows .*: colour has the new category 'Red'$/m)
})

it('keeps long ids, and counts the cells that it protects', async () => {
  writeFileSync(at('ids.jsonl'), '{"id":9007199254740993,"x":NaN,"y":"a"}\n{"id":"@ann","x":2,"y":"b"}\n')
  const run = (...more: string[]) => tutti('stream', at('ids.jsonl'), '--keep', 'id', '--fabric', 'virtual', '--out', at('ids'), ...more)
  const { stdout, stderr } = await run()
  expect(stdout).toContain("1,9007199254740993,,\n2,'@ann,")
  expect(stderr).toMatch(/^1 cell got an apostrophe.*add --exact\)$/m)
  expect((await run('--exact', '--force')).stdout).toContain('2,@ann,')
})

it('prints an error as one line of JSON', async () => {
  const { exitCode, stdout } = await tutti('stream', at('absent.csv'), '--json')
  expect([exitCode, stdout]).toEqual([2, expect.stringMatching(/^\{"error":\{"code":"DATA".*\n$/)])
})

it('answers each line of standard input, and saves at Ctrl-C', slow, async () => {
  const { child, next, ended } = start('--out', at('typed'), '--keep', 'id')
  child.stdin.write('id;x;y\r\n01;1,5;a\r\n')
  expect([await next(), await next()]).toEqual(['row,id,class,probability', '1,01,,'])
  child.stdin.write('02;2,5;b\r\n')
  expect(await next()).toMatch(/^2,02,a,/)
  child.kill('SIGINT')
  expect(await ended).toEqual({ exitCode: 130, stderr: expect.stringContaining('interrupted after row 2; resume with') as string })
  expect(readRun(at('typed')).summary.status).toBe('interrupted')

  const resumed = start('--resume', at('typed'), '--json')
  resumed.child.stdin.end('03;2,5;\r\n')
  expect(JSON.parse(await resumed.next('prediction'))).toMatchObject({ type: 'prediction', row: 3, kept: { id: '03' } })
  expect(JSON.parse(await resumed.next('"end"'))).toMatchObject({ rows: 3, badRows: 0, endedBy: 'source' })
  expect((await resumed.ended).exitCode).toBe(0)
})

it('ends quietly and saves when its output is closed', slow, async () => {
  const { child, next, ended } = start('--target', 'y', '--out', at('closed'))
  const lines = linesOf(rows.slice(0, 2000))
  const write = (error?: Error | null): void => void (error ?? child.stdin.write(lines, write))
  child.stdin.write(header + lines, write)
  await next()
  child.stdout.destroy()
  const { exitCode, stderr } = await ended
  expect([exitCode, stderr.split('\n').filter((line) => !/^(st-ogd predicts|stream: .* rows after|$)/.test(line))]).toEqual([0, []])
  expect(readFileSync(join(at('closed'), 'model.safetensors')).length).toBeGreaterThan(0)
})

it('resumes a followed file after kill -9, and writes each prediction once', slow, async () => {
  writeFileSync(at('log.csv'), header + linesOf(rows.slice(0, 1100)))
  const { child, next, ended } = start(at('log.csv'), '--follow', '-o', at('killed.csv'), '--out', at('killed'), '--json')
  await next('"checkpoint"')
  appendFileSync(at('log.csv'), linesOf(rows.slice(1100, 2500)))
  await next('"drift"')
  child.kill('SIGKILL')
  await ended
  appendFileSync(at('log.csv'), linesOf(rows.slice(2500)))
  const resumed = start('--resume', at('killed'), '--json', '--checkpoint-every-seconds', '0')
  await resumed.next('"checkpoint","rows":3000')
  resumed.child.kill('SIGTERM')
  expect((await resumed.ended).exitCode).toBe(130)
  expect(readFileSync(at('killed.csv'), 'utf8')).toBe((await tutti('stream', at('log.csv'), '--out', at('not-killed'))).stdout)
})
