import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { compile } from '../../runtime/compile.ts'
import { GraphBuilder } from '../builder.ts'
import { grad } from '../grad.ts'

const { ctc } = JSON.parse(readFileSync(new URL('../../../../tests/golden/media.json', import.meta.url), 'utf8'))

it('has the loss and the gradient of PyTorch, also for repeated letters, an empty text and too few steps', async () => {
  const builder = new GraphBuilder()
  const logits = builder.input('logits', ['batch', 7, 4], 'float32')
  const losses = builder.add('ctc', [builder.add('logSoftmax', [logits], {}), builder.input('letters', ['batch', 5], 'int32')], {})
  builder.output('losses', losses)
  builder.output('gradient', grad(builder, builder.add('reduceSum', [losses], { dims: [0] }), [logits])[0]!)
  await using executable = await compile(builder.build(), { batchSize: 5 })
  const results = { losses: new Float32Array(5), gradient: new Float32Array(140) }
  await executable.bind({ logits: Float32Array.from(ctc.logits), letters: Int32Array.from(ctc.letters), ...results }).run()
  for (const [name, values] of Object.entries(results))
    expect([...values]).toEqual(ctc[name].map((value: number) => expect.closeTo(value, 4)))
})
