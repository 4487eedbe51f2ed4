/** The service of docs/how-to/serve.md, over real HTTP. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { data, nn, optim, train } from '../../dist/index.js'
import { createService } from '../../examples/service.ts'
import { root } from './pages.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-service-'))
const row = { age: 67, region: 'north', plan: 'family', monthly: 41, calls: 0 }
let service: Awaited<ReturnType<typeof createService>>

async function savedModel(label: string): Promise<string> {
  const { model } = await train({
    data: await data.readCsv(join(root, 'examples/customers.csv'), { target: label }),
    prepare: 'auto',
    model: (columns, outputs) => nn.mlp([columns, 4, outputs]),
    optimizer: optim.sgd({ learningRate: 0.01 }),
    until: { steps: 2 },
    fabric: 'virtual',
  })
  model.save(join(folder, `${label}.onnx`))
  return join(folder, `${label}.onnx`)
}

async function post(body: string) {
  const response = await fetch(`http://127.0.0.1:${(service.server.address() as AddressInfo).port}`, { method: 'POST', body })
  return { status: response.status, body: await response.json() }
}

beforeAll(async () => {
  service = await createService(await savedModel('stays'))
  await once(service.server.listen(0, '127.0.0.1'), 'listening')
})
afterAll(() => void service.server.close())

it('is the code that the page shows', () => {
  const code = readFileSync(join(root, 'examples/service.ts'), 'utf8').replace(/^.*\n/, '')
  expect(readFileSync(join(root, 'docs/how-to/serve.md'), 'utf8')).toContain(code)
})

it('returns the predictions as JSON', async () => {
  const { status, body } = await post(JSON.stringify([row]))
  const [{ prediction, probabilities }] = body
  expect(status).toBe(200)
  expect(prediction).toBe(probabilities.no > probabilities.yes ? 'no' : 'yes')
  expect(probabilities.no + probabilities.yes).toBeCloseTo(1, 5)
})

it.each(['[{"aeg": 3}]', '[{"age": [3]}]', '[{', 'null', '{"a": 1}', '7'])('responds with status 400 to %s', async (body) => {
  expect(await post(body)).toEqual({ status: 400, body: { error: expect.any(String) } })
})

it('keeps its model if the new file is missing, and loses no request while it replaces the model', async () => {
  const body = JSON.stringify([{ ...row, stays: 'yes' }])
  await expect(service.replaceModel(join(folder, 'missing.onnx'))).rejects.toMatchObject({ code: 'CONFIG' })
  expect((await post(body)).body[0].probabilities).toHaveProperty('yes')

  const path = await savedModel('plan')
  const requests = Array.from({ length: 20 }, () => post(body))
  await requests[0]
  await service.replaceModel(path)
  for (const { status, body: answers } of await Promise.all(requests)) {
    expect(status).toBe(200)
    expect(answers[0].probabilities).toHaveProperty(answers[0].prediction)
  }
  expect((await post(body)).body[0].probabilities).toHaveProperty('family')
})
