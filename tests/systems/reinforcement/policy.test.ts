/** Evaluations, the best policy of a run, and saved policies. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { afterAll, expect, it } from 'vitest'
import { type AgentRun, type AgentSpec, loadPolicy, nn, readRun, TrainedModel, train } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { slow } from '../../slow.ts'

const folder = mkdtempSync(join(tmpdir(), 'policies-'))
afterAll(() => rmSync(folder, { recursive: true }))

const learn = <Action = number>(spec: Partial<AgentSpec>): Promise<AgentRun<Action>> =>
  train<Action>({ environment: 'cart-pole', system: 'rl-a3c', fabric: 'virtual', until: { steps: 512 }, ...spec })

const evaluationsOf = ({ metrics }: AgentRun) => metrics.filter((row) => row.kind === 'evaluation')

/** Writes an environment with one observation and two actions. Its episodes have one step, unless `fields` say otherwise. */
function environmentFile(id: string, fields: string, before = ''): string {
  const path = join(folder, `${id}.mjs`)
  const made = `{ terminated: true, truncated: false, reset: (into) => into.fill(1), ${fields} }`
  writeFileSync(path, `${before}\nexport const own = { id: '${id}', observation: [1], actions: 2, make: (random) => (${made}) }`)
  return path
}

it('saves a policy that takes the same actions after loading, and in plain ONNX Runtime', async () => {
  const out = join(folder, 'saved')
  const run = await learn({ out, model: { hidden: [8] }, systemOptions: { learningRate: 0 } })
  expect(run.learned['actor.d1.weight']?.shape).toEqual([8, 4])
  await using trained = run.policy
  await using loaded = await loadPolicy(out)
  const states = Array.from({ length: 20 }, (_, row) => [0, 1, 2, 3].map((column) => Math.sin(7 * row + 3 * column)))
  const actions = await Promise.all(states.map((state) => trained.act(state)))
  expect(new Set(actions).size).toBe(2)
  expect(await Promise.all(states.map((state) => loaded.act(state)))).toEqual(actions)

  const session = await InferenceSession.create(join(out, 'model.onnx'))
  const { output } = await session.run({ state: new Tensor(Float32Array.from(states.flat()), [20, 4]) })
  const scores = output?.data as Float32Array
  expect(states.map((_, row) => Number(scores[3 * row + 1]! > scores[3 * row]!))).toEqual(actions)
  await session.release()

  const played = await loaded.evaluate({ episodes: 130, seed: 2 })
  expect(played.returns).toHaveLength(130)
  expect(await trained.evaluate({ episodes: 130, seed: 2 })).toEqual(played)
  expect(readRun(out).animation).toBe(await loaded.animate())
  await expect(loadPolicy(out, { environment: 'acrobot' })).rejects.toThrow(
    /does not fit acrobot — expected a policy for observations \[6\]/,
  )
})

it('plays all episodes only if they may reach the target, and at the end', slow, async () => {
  const spec = { environment: environmentFile('sure', 'step: () => 1'), evaluateEvery: 256, until: { steps: 512 } }
  const episodesOf = async (more: Partial<AgentSpec>) => evaluationsOf(await learn({ ...spec, ...more })).map(({ episodes }) => episodes)
  const all = await episodesOf({})
  expect([new Set(all.slice(0, -1)), all.at(-1)]).toEqual([new Set([10]), 100])
  expect(await episodesOf({ until: { return: 1 } })).toEqual([100])
  expect(new Set(await episodesOf({ evaluationEpisodes: 7 }))).toEqual(new Set([7]))
})

it('never repeats the random numbers of an episode, in training, in evaluations or after a resume', slow, async () => {
  const log = join(folder, 'drawn.txt')
  const step = `step: () => (appendFileSync(${JSON.stringify(log)}, random.uniform() + ',' + random.uniform() + ' '), 1)`
  const environment = environmentFile('noted', step, "import { appendFileSync } from 'node:fs'")
  const spec = { environment, evaluateEvery: 256, out: join(folder, 'noted') }
  await learn(spec)
  const { policy } = await learn({ ...spec, resume: spec.out, until: { steps: 1024 } })
  await policy.evaluate({ seed: 2 })
  const drawn = readFileSync(log, 'utf8').trim().split(' ')
  expect(drawn.length).toBeGreaterThan(800)
  // Both parts of the run animate the same episode.
  expect(new Set(drawn).size).toBe(drawn.length - 1)
})

it('ends an episode that never ends', slow, async () => {
  const run = await learn({ environment: environmentFile('endless', 'terminated: false, step: () => 1'), evaluationEpisodes: 1 })
  expect(run.summary.finalMetric).toBe(27_000)
  expect(await run.policy.animate()).toContain('return 500 in the first 500 steps')
})

it('keeps the best policy if the return falls, also after a resume and a failure', slow, async () => {
  const [out, log] = [join(folder, 'falls'), join(folder, 'steps.txt')]
  // Each step earns less than the one before, and step 5,000 fails.
  const step = `step() {
    appendFileSync(${JSON.stringify(log)}, '.')
    const { size } = statSync(${JSON.stringify(log)})
    if (size > 5000) throw new Error('worn out')
    return -size
  }`
  const spec = {
    environment: environmentFile('falls', step, "import { appendFileSync, statSync } from 'node:fs'"),
    evaluateEvery: 256,
    out,
  }
  const first = await learn({ ...spec, until: { steps: 1024 } })
  const { step: bestStep, metric } = evaluationsOf(first)[1]!
  expect(first.best).toMatchObject({ step: bestStep, metric })
  expect(first.best?.policy.model.values).not.toEqual(first.policy.model.values)
  await expect(learn({ ...spec, resume: out, until: { steps: 100_000 } })).rejects.toThrow(/worn out.*the best model until then is/)
  expect((await loadPolicy(join(out, 'best.onnx'))).model.values).toEqual(first.best?.policy.model.values)
})

it('acts within the bounds of continuous actions', slow, async () => {
  const { policy } = await learn<Float32Array>({ environment: 'pendulum', system: 'rl-ppo', evaluationEpisodes: 1 })
  const { model, values } = policy.model
  const path = join(folder, 'strong.onnx')
  new TrainedModel(model, { ...values, 'policy.bias': Float32Array.of(50) }).save(path)
  await using strong = await loadPolicy<Float32Array>(path, { environment: 'pendulum' })
  expect(await strong.act([1, 0, 0])).toEqual(Float32Array.of(2))
  await expect(loadPolicy(path)).rejects.toThrow(/names no environment/)
})

it('carries the memory of a recurrent policy until it is reset', async () => {
  // The memory counts the steps, and the score of action 1 is the count before this step.
  const counter = nn.model('counter', { state: [1], memory: [1] }, ({ state, memory }) =>
    nn.concat([state, memory, nn.add(state, memory)], 1),
  )
  const path = join(folder, 'counter.onnx')
  new TrainedModel(counter, {}).save(path)
  const environment = environmentFile(
    'four',
    'terminated: false, steps: 0, step(action) { this.terminated = ++this.steps === 4; return action }',
  )
  await using policy = await loadPolicy(path, { environment })
  const play = () => Promise.all([1, 2, 3].map(() => policy.act([1])))
  expect(await play()).toEqual([0, 0, 1])
  policy.reset()
  expect(await play()).toEqual([0, 0, 1])
  expect((await policy.evaluate({ episodes: 2 })).returns).toEqual([2, 2])

  policy.save(path)
  await using alone = await loadPolicy(path)
  expect(await alone.act([1])).toBe(0)
  await expect(alone.evaluate()).rejects.toThrow(/four is not built in/)
})

it('rejects observations that are not numbers, and predicts only actions in the terminal', async () => {
  const path = join(folder, 'valued.onnx')
  const { model, values } = (await learn({ until: { steps: 1 }, evaluationEpisodes: 1 })).policy.model
  // The value is by far the largest output.
  new TrainedModel(model, { ...values, 'policy.bias': Float32Array.of(0, 5), 'value.bias': Float32Array.of(50) }).save(path)
  await using policy = await loadPolicy(path, { environment: 'cart-pole' })
  for (const bad of [null, undefined, Number.NaN, 1e300, '', 'left', [1], {}])
    await expect(policy.act([0, bad as number, 0, 0])).rejects.toMatchObject({ code: 'DATA', message: expect.stringContaining('value 1') })
  await expect(policy.predictRows([[0, 0, null, 0]] as never)).rejects.toMatchObject({ code: 'DATA' })
  policy.save(path)
  writeFileSync(join(folder, 'state.csv'), '0,0,0,0\n')
  expect((await tutti('predict', path, join(folder, 'state.csv'))).stdout).toMatch(/^1,0\.99\d+\n$/)
})
