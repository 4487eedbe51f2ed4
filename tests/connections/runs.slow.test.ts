/** Runs in a real TensorBoard and MLflow, and `tutti runs`. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { freePorts } from '../rabbitmq.ts'
import { slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed, startProgram } from './programs.ts'

const runs = tempFolder('runs')
const [first, second] = [join(runs, 'first'), join(runs, 'second')]
const train = (...more: string[]) => tutti('run', '--data', 'examples/customers.csv', '--steps', '20', ...more)
const eventFiles = (dir: string) =>
  readdirSync(dir).filter((name) => name.startsWith('events.out.tfevents.') && statSync(join(dir, name)).size > 0)

beforeAll(async () => {
  await train('--out', first)
  await train('--out', second, '--learning-rate', '0.01')
})

describe('tutti runs', () => {
  it('shows the options in which two runs differ', async () => {
    const { differences } = JSON.parse((await tutti('runs', first, second, '--json')).stdout)
    expect(differences).toEqual([{ option: 'optimizer.learningRate', values: [0.005, 0.01] }])
    expect((await tutti('runs', first, second)).stdout).toMatch(/second +done +solo +customers +1 +20 +accuracy \d/)
  })

  it('compares fits and searches by their flags', async () => {
    const fitInto = (name: string, ...more: string[]) =>
      tutti('fit', 'examples/customers.csv', '--workers', '1', '--out', join(runs, 'fits', name), ...more)
    await fitInto('tree', '--estimator', 'decision-tree', '--set', 'max-depth=3')
    await fitInto('search', '--estimator', 'logistic-regression', '--trials', '1')
    const listed = JSON.parse((await tutti('runs', join(runs, 'fits/tree'), join(runs, 'fits/search'), '--json')).stdout)
    expect(listed.differences).toEqual([
      { option: 'estimator', values: ['decision-tree', 'logistic-regression'] },
      { option: 'set.maxDepth', values: [3, null] },
      { option: 'trials', values: [null, 1] },
    ])
    expect((await tutti('explain', join(runs, 'fits/search'), '--by', 'worker')).stderr).toContain('cannot repeat the training')

    const path = join(runs, 'fits/tree/config.json')
    const config = JSON.parse(readFileSync(path, 'utf8'))
    const { fingerprint } = config.options.fit
    for (const damaged of [null, { flags: {} }, { flags: { estimator: 1 }, fingerprint }, { flags: { set: [1] }, fingerprint }]) {
      writeFileSync(path, JSON.stringify({ ...config, options: { fit: damaged } }))
      expect(await tutti('runs', join(runs, 'fits/tree'), join(runs, 'fits/search'))).toMatchObject({ exitCode: 0, stderr: '' })
    }
  })

  it('lists fits, and unfinished and damaged runs', async () => {
    const dir = join(runs, 'others')
    for (const name of ['killed', 'running', 'damaged']) cpSync(first, join(dir, name), { recursive: true })
    for (const name of ['killed', 'running']) rmSync(join(dir, name, 'summary.json'))
    writeFileSync(join(dir, 'running/running.json'), '{"host":"other","pid":1}')
    writeFileSync(join(dir, 'damaged/config.json'), '{')
    mkdirSync(join(dir, 'no run'))
    const fitted = await tutti('fit', 'examples/customers.csv', '--estimator', 'logistic-regression', '--out', join(dir, 'done'), '--json')
    const listed = JSON.parse((await tutti('runs', dir, '--json')).stdout).runs
    expect(listed).toMatchObject(['damaged', 'killed', 'running', 'done'].map((status) => ({ dir: join(dir, status), status })))
    expect([listed[0].reason, listed[3].estimator]).toEqual(['config.json cannot be read', 'logistic-regression'])
    expect(listed[1]).toMatchObject({ steps: 20, score: { name: 'accuracy' } })
    expect(fitted.stdout).toContain(String(listed[3].score.value))
    expect(await tutti('runs', join(dir, 'nothing'))).toMatchObject({ exitCode: 2 })
  })
})

const tensorBoard = installed('clients/bin/tensorboard')

it.skipIf(!tensorBoard).for(['auto', 'false'])(
  'TensorBoard with --load_fast=%s follows a resumed or replaced run',
  slowSample(0),
  async (loader) => {
    const [port] = await freePorts(1)
    const pointsOf = async (tag: string) => {
      const response = await fetch(`http://127.0.0.1:${port}/data/plugin/scalars/scalars?run=first&tag=${tag}`)
      return ((await response.json()) as number[][]).map(([, step, value]) => [step, value])
    }
    const command = [tensorBoard!, '--logdir', runs, '--host', '127.0.0.1', '--port', `${port}`, '--reload_interval', '1']
    onTestFinished(await startProgram([...command, `--load_fast=${loader}`], {}, async () => (await pointsOf('train/loss')).length > 0))
    async function expectSameAsRecord(): Promise<void> {
      const { metrics } = readRun(first)
      const scores = metrics.flatMap((row) => (row.kind === 'evaluation' ? [[row.step, Math.fround(row.metric)]] : []))
      const losses = metrics.flatMap((row) => (row.kind === 'step' ? [[row.step, Math.fround(row.loss)]] : []))
      await expect
        .poll(() => Promise.all([pointsOf('test/accuracy'), pointsOf('train/loss')]), { timeout: 30_000 })
        .toEqual([scores, losses])
      expect(eventFiles(first)).toHaveLength(1)
    }
    await expectSameAsRecord()
    await tutti('run', '--resume', first, '--steps', '300')
    await expectSameAsRecord()
    await train('--out', first, '--force', '--seed', '2')
    await expectSameAsRecord()
  },
)

const mlflow = installed('mlflow/bin/uvicorn')
const mlflowHome = tempFolder('mlflow')

it.skipIf(!mlflow)('examples/mlflow.ts sends the options, the curves and the model of a run', async () => {
  const [port] = await freePorts(1)
  const server = `http://127.0.0.1:${port}`
  // `mlflow server` starts this command with these variables, but it first loads all of MLflow itself.
  const command = [mlflow!, '--host', '127.0.0.1', '--port', `${port}`, 'mlflow.server.fastapi_app:app']
  const env = {
    PATH: process.env['PATH'],
    HOME: mlflowHome,
    DO_NOT_TRACK: 'true',
    MLFLOW_SERVER_ENABLE_JOB_EXECUTION: 'false',
    _MLFLOW_SERVER_FILE_STORE: 'sqlite:///mlflow.db',
    _MLFLOW_SERVER_ARTIFACT_ROOT: 'mlflow-artifacts:/',
    _MLFLOW_SERVER_ARTIFACT_DESTINATION: './mlartifacts',
    _MLFLOW_SERVER_SERVE_ARTIFACTS: 'true',
  }
  onTestFinished(await startProgram(command, { cwd: mlflowHome, env }, async () => (await fetch(`${server}/health`)).ok))
  const how = { env: { ...process.env, MLFLOW_TRACKING_URI: server }, encoding: 'utf8' } as const
  const link = execFileSync(process.execPath, ['examples/mlflow.ts', second], how)
  const id = link.trim().split('/').at(-1)
  const get = async (path: string) => JSON.parse(await (await fetch(`${server}/api/2.0/mlflow/${path}run_id=${id}`)).text())
  const { summary, metrics } = readRun(second)
  const { info, data } = (await get('runs/get?')).run
  expect(info).toMatchObject({ status: 'FINISHED', run_name: 'second' })
  expect(data.params).toContainEqual({ key: 'system', value: 'solo' })
  expect(data.metrics).toContainEqual(expect.objectContaining({ key: 'final/accuracy', value: summary.finalMetric }))
  const losses = metrics.flatMap((row) => (row.kind === 'step' ? [{ step: row.step, value: row.loss }] : []))
  expect((await get('metrics/get-history?metric_key=train/loss&max_results=100&')).metrics).toMatchObject(losses)
  const model = await (await fetch(`${server}/get-artifact?path=model.onnx&run_id=${id}`)).arrayBuffer()
  expect(readFileSync(join(second, 'model.onnx')).equals(Buffer.from(model))).toBe(true)
})
