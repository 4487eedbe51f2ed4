// Sends a finished run to an MLflow server, with its options, its curves and its files.
//   MLFLOW_TRACKING_URI=http://127.0.0.1:5000 tutti exec examples/mlflow.ts runs/customers
import { existsSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { readRun } from 'tutti'

const [dir, experiment = 'tutti'] = process.argv.slice(2)
const server = process.env['MLFLOW_TRACKING_URI']
if (!dir || !server) throw new Error('expected a run folder as the argument, and the address of MLflow in MLFLOW_TRACKING_URI')

async function call(path: string, body: object | Buffer, method = 'POST') {
  const headers = { 'content-type': body instanceof Buffer ? 'application/octet-stream' : 'application/json' }
  const response = await fetch(`${server}/api/2.0/${path}`, {
    method,
    headers,
    body: body instanceof Buffer ? new Uint8Array(body) : JSON.stringify(body),
  })
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
  return JSON.parse((await response.text()) || '{}')
}

const { config, summary, metrics } = readRun(dir)
const start = Date.parse(config.startedAt)
const found = await fetch(`${server}/api/2.0/mlflow/experiments/get-by-name?experiment_name=${encodeURIComponent(experiment)}`)
const { experiment_id } = found.ok
  ? JSON.parse(await found.text()).experiment
  : await call('mlflow/experiments/create', { name: experiment })
const { run_id, artifact_uri } = (await call('mlflow/runs/create', { experiment_id, run_name: basename(dir), start_time: start })).run.info

const { system, workload, workers, fabric, seed, options, systemOptions } = config
const settings = Object.entries({ ...options, ...systemOptions, system, workload, workers, fabric, seed })
const params = settings.map(([key, value]) => ({ key, value: typeof value === 'string' ? value : JSON.stringify(value) }))
await call('mlflow/runs/log-batch', { run_id, params })

const all = metrics.map((row) => {
  const [key, value] =
    row.kind === 'step'
      ? [options['optimizer'] ? 'train/loss' : `step/${config.metric.name}`, row.loss]
      : [`${row.split}/${config.metric.name}`, row.metric]
  return { key, value, step: row.step, timestamp: Math.round(start + 1000 * row.time) }
})
const final = summary.score ?? { name: config.metric.name, value: summary.finalMetric ?? Number.NaN }
all.push({ key: `final/${final.name}`, value: final.value, step: summary.steps, timestamp: start })
// MLflow rejects null and most signs in a name, and takes at most 1,000 points in a call.
const points = all.filter(({ value }) => Number.isFinite(value)).map((each) => ({ ...each, key: each.key.replaceAll(/[^\w/ .-]/g, '_') }))
for (let at = 0; at < points.length; at += 1000) await call('mlflow/runs/log-batch', { run_id, metrics: points.slice(at, at + 1000) })

const folder = artifact_uri.replace(/^mlflow-artifacts:\/+/, '')
for (const name of ['model.onnx', 'model.safetensors', 'report.html', 'config.json'].filter((each) => existsSync(join(dir, each))))
  await call(`mlflow-artifacts/artifacts/${folder}/${name}`, readFileSync(join(dir, name)), 'PUT')

const status = { done: 'FINISHED', failed: 'FAILED', interrupted: 'KILLED' }[summary.status]
await call('mlflow/runs/update', { run_id, status, end_time: Math.round(start + 1000 * summary.totalSeconds) })
console.log(`${server}/#/experiments/${experiment_id}/runs/${run_id}`)
