/** A file of a newer tutti is refused in one line, and stays as it is. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, expect, it, vi } from 'vitest'
import { autofit, data, GaussianNB, LabelEncoder, load, Pipeline, Ridge, readBackground } from '../../dist/index.js'
import { onnx } from '../../src/base/files/onnx-proto.ts'
import { decodeSafetensors, encodeSafetensors } from '../../src/base/files/safetensors.ts'
import { UnfinishedBenchmark } from '../../src/experiments/bench/unfinished.ts'
import { savedState } from '../../src/sites/coordinator/site-defaults.ts'
import { readSecrets } from '../../src/sites/link/private-files.ts'
import { earlierUses } from '../../src/sites/site/earlier-uses.ts'
import { expectModel } from '../../src/sites/site/received-models.ts'
import { tutti } from '../cli/run-command.ts'
import { tempFolder } from '../temp-folder.ts'

const released = fileURLToPath(new URL('../released/0.5.0/', import.meta.url))
const scratch = tempFolder('newer')
afterEach(() => void vi.unstubAllEnvs())

/** Gives a file the version 99. */
type Change = (path: string) => void

const jsonAt = (path: string) => JSON.parse(readFileSync(path, 'utf8'))

const asJson =
  (kind: string, field = 'format'): Change =>
  (path) => {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, JSON.stringify({ [field]: kind, version: 99 }), { mode: 0o600 })
  }

const inMetadata =
  (kind: string): Change =>
  (path) => {
    const { tensors, metadata } = decodeSafetensors(readFileSync(path), path)
    writeFileSync(path, encodeSafetensors(tensors, { ...metadata, 'tutti.format': kind, 'tutti.version': '99' }))
  }

const inOnnx =
  (key: string, value: string): Change =>
  (path) => {
    const model = onnx.ModelProto.decode(readFileSync(path))
    const metadataProps = [...model.metadataProps.filter((each) => each.key !== key), { key, value }]
    writeFileSync(path, onnx.ModelProto.encode({ ...model, metadataProps }).finish())
  }

function inBookmark(path: string): void {
  const { tensors, metadata } = decodeSafetensors(readFileSync(path), path)
  const values = new TextEncoder().encode('{ "format": "tutti-bookmark", "version": 99 }')
  writeFileSync(path, encodeSafetensors({ ...tensors, 'stream:bookmark': { shape: [values.length], values } }, metadata))
}

function inState(path: string): void {
  writeFileSync(path, JSON.stringify({ ...jsonAt(path), crc32: undefined, state: { format: 'tutti-group-run', version: 99 } }))
}

async function command(...args: string[]): Promise<void> {
  const { exitCode, stderr } = await tutti(...args)
  if (exitCode !== 0) throw new Error(stderr.trim())
}

const rows = data.fromRecords(
  Array.from({ length: 30 }, (_, row) => ({ x: row % 7, y: row % 3 })),
  { target: 'y' },
)
const site = 'sites/demo'
const newerEstimator = inMetadata('tutti-estimator')
const newerOnnx = inOnnx('tutti.version', '99')
const loadOnnx = (dir: string) => load(join(dir, 'model.onnx'))
const loadTensors = (dir: string) => load(join(dir, 'model.safetensors'))
const showSite = () => command('site', 'show')

const cases: [folder: string, file: string, change: Change, read: (dir: string) => unknown][] = [
  ['group/coordinator', 'groups/demo/group.json', asJson('tutti-group'), () => command('group', 'show')],
  ['group/run', 'checkpoint/latest.json', inState, savedState],
  ['group/site-0', `${site}/site.json`, asJson('tutti-site'), () => command('site', 'log')],
  ['group/site-0', `${site}/secrets.json`, asJson('tutti-secrets'), (dir) => readSecrets(join(dir, site))],
  ['group/site-0', `${site}/rules.json`, asJson('tutti-rules'), showSite],
  [
    'group/site-0',
    `${site}/approvals/ddc9c068a6836301127649432c22559b3b2fea6d40168c74648eb931e42546fe.json`,
    asJson('tutti-approval'),
    showSite,
  ],
  ['group/site-0', `${site}/uses/0.json`, asJson('tutti-use'), (dir) => earlierUses(join(dir, site))],
  ['group/site-0', `${site}/models.json`, asJson('tutti-model-count'), (dir) => expectModel(join(dir, site))],
  ['group/site-0', `${site}/models/1/received.json`, asJson('tutti-receipt'), () => command('site', 'models')],
  ['suite', 'parts/smoke.json', asJson('tutti-suite', 'form'), (dir) => command('suite', 'run', '--out', dir)],
  ['comparison', 'comparison.json', asJson('tutti-comparison', 'form'), (dir) => command('compare', '--resume', dir)],
  ['models/clusters', 'tutti/bench/own.json', asJson('tutti-benchmark'), () => new UnfinishedBenchmark('own')],
  ['models/forecaster', 'model.safetensors', inMetadata('tutti-forecaster'), load],
  ['models/stream', 'model.safetensors', inMetadata('tutti-stream-model'), load],
  ['models/stream', 'checkpoint/step-1.rank-0.safetensors', inBookmark, (dir) => command('stream', '--resume', dir)],
  ['models/pipeline', 'model.safetensors', newerEstimator, loadTensors],
  ['models/ensemble', 'model.safetensors', newerEstimator, (dir) => new Ridge().load(join(dir, 'model.safetensors'))],
  ['models/ranker', 'model.safetensors', newerEstimator, load],
  ['models/links', 'model.safetensors', newerEstimator, load],
  ['models/ensemble', 'model.onnx', newerOnnx, loadOnnx],
  ['models/policy', 'model.onnx', newerOnnx, loadOnnx],
  ['models/network', 'model.onnx', inOnnx('tutti.model', '{ "format": "tutti-model", "version": 99 }'), loadOnnx],
  ['models/clusters', 'labels.json', asJson('tutti-labels'), (dir) => new LabelEncoder().load(join(dir, 'labels.json'))],
  ['models/clusters', 'profile.json', asJson('tutti-profile'), load],
  ['models/clusters', 'background.json', asJson('tutti-background'), readBackground],
  ['models/clusters', 'autofit.json', asJson('tutti-autofit'), (out) => autofit(rows, { out, resume: 'auto' })],
]

it.each(cases)('%s with a newer %s', async (folder, file, change, read) => {
  const dir = mkdtempSync(join(scratch, 'copy-'))
  cpSync(join(released, folder), dir, { recursive: true })
  if (folder === 'group/site-0') chmodSync(join(dir, site, 'secrets.json'), 0o600)
  vi.stubEnv('TUTTI_HOME', dir)
  vi.stubEnv('XDG_CACHE_HOME', dir)
  change(join(dir, file))
  const before = readFileSync(join(dir, file))
  await expect(Promise.try(read, dir)).rejects.toThrow(/^.* was written by a newer tutti — .* got 99 \(upgrade tutti\)$/)
  expect(readFileSync(join(dir, file)).equals(before)).toBe(true)
})

it('a saved model names its kind and version', async () => {
  const model = await new Pipeline(['auto', new GaussianNB()]).fit(rows)
  for (const each of [model, model.estimator_]) {
    expect(decodeSafetensors(each.toBytes(), '').metadata).toMatchObject({ 'tutti.format': 'tutti-estimator', 'tutti.version': '1' })
    const entries = onnx.ModelProto.decode(each.toOnnx()).metadataProps.map(({ key, value }) => [key, value])
    expect(Object.fromEntries(entries)).toMatchObject({ 'tutti.format': 'tutti-onnx', 'tutti.version': '2' })
  }
})
