/** Python computes the outputs of tutti with every exported architecture. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { loadModel, loadPretrained, TrainedModel } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { picture, tinyModel } from '../pretrained/image-fixtures.ts'
import { largestDifference } from '../pretrained/largest-difference.ts'
import { changedFiles } from '../pretrained/tiny-encoders.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed } from './programs.ts'

const home = tempFolder('export')
const python = installed('transformers/bin/python')
const texts = ['a good film', `the film ${'is not good and '.repeat(30)}`]

// The tiny RoBERTa has the tokenizer of BERT, which its own class in Python would change.
cpSync(tinyModel('roberta'), join(home, 'roberta'), { recursive: true })
writeFileSync(join(home, 'roberta/tokenizer_config.json'), '{"tokenizer_class":"PreTrainedTokenizerFast"}')
// XLM-RoBERTa has the same layers, but its own classes.
cpSync(join(home, 'roberta'), join(home, 'xlm-roberta'), { recursive: true })
const robertaConfig = readFileSync(join(home, 'roberta/config.json'), 'utf8')
writeFileSync(join(home, 'xlm-roberta/config.json'), robertaConfig.replace('"roberta"', '"xlm-roberta"').replace('"Roberta', '"XLMRoberta'))
const folderOf = (base: string): string => (base.endsWith('roberta') ? join(home, base) : tinyModel(base))

/** Saves a model whose trained parameters have all changed. */
async function changed(name: string, change: (model: TrainedModel) => TrainedModel, base: string): Promise<string> {
  const { model, values, table } = change(await loadPretrained(folderOf(base), /llama|qwen|mistral/.test(base) ? { maxTokens: 32 } : {}))
  const moved = model.parameters.map(({ name: key, update = 'optimizer' }) => [
    key,
    values[key]!.map((value, at) => value + (update === 'optimizer' ? 0.05 * Math.sin(at * at + key.length) : 0)),
  ])
  new TrainedModel(model, Object.fromEntries(moved), table).save(join(home, `${name}.onnx`))
  return join(home, `${name}.onnx`)
}

const exported = (file: string, name: string, base: string, ...more: string[]) =>
  tutti('export', file, '-o', join(home, name), '--base', folderOf(base), '--json', ...more)

const classifiers = [
  'bert',
  'mpnet',
  'bert-classifier',
  'distilbert',
  'roberta',
  'xlm-roberta',
  'vit',
  'dinov2',
  'dinov2-classifier',
  'resnet',
  'resnet-body',
]
const cases = [...classifiers, 'gpt2', 'bert embedding']
  .flatMap((kind) => ['whole', 'merged', 'adapter'].map((how) => `${kind} ${how}`))
  .filter((name) => !/^(vit|dino).* adapter/.test(name))
  .concat(['bert-classifier', 'distilbert', 'roberta', 'resnet'].map((kind) => `${kind} same-head adapter`))
  .concat('distilbert pooler adapter', 'llama whole', 'llama adapter', 'qwen2 adapter', 'qwen3 merged', 'mistral whole')

describe.skipIf(!python)('Python computes the same', () => {
  const ours: Record<string, number[]> = {}
  let theirs: Record<string, { outputs: number[]; others: number[][] }>
  beforeAll(async () => {
    const folders = []
    for (const name of cases) {
      const base = name.split(' ')[0]!
      const headed = (model: TrainedModel) => (/gpt2|llama|qwen|mistral|embedding|same-head/.test(name) ? model : model.replaceHead(5))
      // Rank 9 is reduced in the narrow layers of the tiny models.
      const adapters = { rank: 9, ...(name.includes('pooler') && { layers: 'pooler' }) }
      const file = await changed(name, (model) => (name.endsWith('whole') ? headed(model) : headed(model).adapt(adapters)), base)
      const { stdout, stderr } = await exported(file, name, base, ...(name.endsWith('adapter') ? ['--adapter'] : []))
      expect(stderr).toBe('')
      ours[name] = await outputsOf(loadModel(file))
      folders.push({ name, ...JSON.parse(stdout) })
    }
    const values = join(home, 'values')
    await tutti(
      'run',
      '--model',
      tinyModel('distilbert'),
      '--data',
      'examples/customers.csv',
      '--target',
      'age',
      '--text',
      'plan',
      '--steps',
      '3',
      '--out',
      values,
    )
    ours['values'] = await outputsOf(loadModel(values))
    folders.push({ name: 'values', ...JSON.parse((await exported(values, 'values folder', 'distilbert')).stdout) })
    const how = {
      input: JSON.stringify({ texts, picture, cases: folders }),
      env: { ...process.env, HF_HUB_OFFLINE: '1' },
      maxBuffer: 2 ** 28,
    }
    theirs = JSON.parse(execFileSync(python!, ['tests/connections/exported-outputs.py'], { ...how, stdio: 'pipe' }).toString())
  })

  async function outputsOf(opened: TrainedModel): Promise<number[]> {
    // Python cuts a long text.
    const { readsWhole: _, ...text } = opened.table.text ?? ({} as never)
    await using model = opened.table.text ? new TrainedModel(opened.model, opened.values, { ...opened.table, text }) : opened
    if (model.table.text?.end === undefined) return [...(await model.predict(model.table.image ? [picture] : texts)).values]
    return [
      ...(
        await model.predict(
          Int32Array.from({ length: (model.model.inputs['tokens'] as { shape: readonly number[] }).shape[0] }, (_, at) => at),
        )
      ).values,
    ]
  }

  it.each([...cases, 'values'])('%s', (name) => {
    // These pretrained models lack an unused pooler, or the head that the adapter then adds.
    expect(theirs[name]).toMatchObject({
      missing: /^mpnet|resnet-body adapter/.test(name) ? [expect.stringMatching(/pooler|classifier/)] : [],
    })
    expect(theirs[name]!.outputs).toHaveLength(ours[name]!.length)
    for (const outputs of [theirs[name]!.outputs, ...theirs[name]!.others])
      expect(largestDifference(outputs, ours[name]!)).toBeLessThan(1e-4)
  })
})

it.skipIf(!python)('Python ends an answer with the token of the chat template, also with an adapter', async () => {
  const { added_tokens: added, model } = JSON.parse(readFileSync(join(tinyModel('llama'), 'tokenizer.json'), 'utf8'))
  const ofTemplate = Object.keys(model.vocab).find((name) => model.vocab[name] === 35)
  const base = changedFiles(home, 'llama', {
    'tokenizer.json': { added_tokens: [{ ...added[0], id: 35, content: ofTemplate }, ...added] },
    'tokenizer_config.json': { chat_template: `{% for m in messages %}{{ m.content }}${ofTemplate}{% endfor %}` },
  })
  const file = join(home, 'chat.onnx')
  ;(await loadPretrained(base, { maxTokens: 32 })).adapt({ rank: 2 }).save(file)
  const script = ['import torch']
  for (const flags of [[], ['--adapter']]) {
    const { stdout } = await tutti('export', file, '-o', join(home, `chat${flags}`), '--base', base, '--json', ...flags)
    // The bias makes the model write that token at once.
    const generate = 'print(model.generate(input_ids=torch.tensor([[1]]), max_new_tokens=5, sequence_bias=[[[35], 99.0]]).tolist())'
    script.push(...JSON.parse(stdout).python, generate)
  }
  const printed = execFileSync(python!, ['-c', script.join('\n')], { env: { ...process.env, HF_HUB_OFFLINE: '1' }, stdio: 'pipe' })
  expect(String(printed)).toBe('[[1, 35]]\n[[1, 35]]\n')
})

it.skipIf(!python)("writes the tokens of Python with the model's own settings", async () => {
  const settings = [
    {},
    { repetition_penalty: 1.5 },
    { suppress_tokens: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17] },
    { do_sample: true, top_p: 0.001 },
  ]
  const folders = settings.map((each) => changedFiles(home, 'llama', { 'generation_config.json': each }))
  const script = `import sys, json, transformers as t
def tokens(folder):
    ids = t.AutoTokenizer.from_pretrained(folder)('the end', return_tensors='pt').input_ids
    model = t.AutoModelForCausalLM.from_pretrained(folder, dtype='float32')
    return model.generate(ids, max_new_tokens=12)[0, ids.shape[1]:].tolist()
print(json.dumps([tokens(folder) for folder in sys.argv[1:]]))`
  const how = { env: { ...process.env, HF_HUB_OFFLINE: '1' }, stdio: 'pipe' } as const
  const theirs: number[][] = JSON.parse(String(execFileSync(python!, ['-c', script, ...folders], how)))
  expect(new Set(theirs.map(String)).size).toBe(3)
  for (const [at, folder] of folders.entries()) {
    await using model = await loadPretrained(folder, { maxTokens: 32 })
    const { values } = await model.predict(['the end'], { tokens: 12, ...(at < 3 && { temperature: 0 }) })
    expect([...values].slice(0, theirs[at]!.length)).toEqual(theirs[at])
  }
})

it.each<[string, (model: TrainedModel) => TrainedModel, string, string[], RegExp]>([
  ['gpt2', (model) => model.replaceHead(2), 'gpt2', [], /the head reads the mean of the tokens/],
  ['timm-resnet', (model) => model, 'timm-resnet', [], /transformers has no class/],
  ['bert', (model) => model, 'bert-classifier', [], /the layers differ|another tokenizer/],
  ['bert', (model) => model, 'bert', ['--adapter'], /has no adapters/],
  ['vit', (model) => model.adapt({ rank: 2 }), 'vit', ['--adapter'], /other names in each version/],
])('refuses a model from %s', async (own, change, base, flags, line) => {
  const { exitCode, stderr } = await exported(await changed('refused', change, own), 'refused', base, ...flags)
  expect([exitCode, existsSync(join(home, 'refused'))]).toEqual([2, false])
  expect(stderr).toMatch(line)
})

it('refuses adapters on changed weights, and a folder with files', async () => {
  const file = join(home, 'twice.onnx')
  loadModel(await changed('once', (model) => model, 'bert'))
    .adapt({ rank: 2 })
    .save(file)
  expect((await exported(file, 'twice', 'bert', '--adapter')).stderr).toContain('the adapters belong to other weights')
  expect((await exported(file, 'twice', 'bert')).exitCode).toBe(0)
  expect(JSON.parse(readFileSync(join(home, 'twice/config.json'), 'utf8')).architectures).toEqual(['BertModel'])
  expect((await exported(file, 'twice', 'bert')).stderr).toContain('expected a new or empty folder')
})
