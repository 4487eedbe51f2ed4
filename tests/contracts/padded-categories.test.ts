import { expect, it } from 'vitest'
import { data, LogisticRegression, OnnxModel, Pipeline, stream } from '../../dist/index.js'

it('pipelines, ONNX models and streams find a category despite outer spaces', async () => {
  const how = { fabric: 'virtual', workers: 1 } as const
  const source = Array.from({ length: 60 }, (_, i) => ({ region: i % 2 ? 'south' : 'north', stays: i % 2 ? 'yes' : 'no' }))
  const fitted = await new Pipeline(['auto', new LogisticRegression()]).fit(data.fromRecords(source, { target: 'stays' }), how)
  for (const model of [fitted, OnnxModel.fromBytes(fitted.toOnnx(), 'stays.onnx'), (await stream({ source, ...how })).model]) {
    const predict = (regions: string[]) => model.predictRows(regions.map((region) => ({ region })))
    const padded = await predict([' south ', 'north '])
    expect(padded.map(({ prediction }) => prediction)).toEqual(['yes', 'no'])
    expect(padded).toEqual(await predict(['south', 'north']))
  }
})
