/** Small programs written for 0.4.0. Each gets the folder with the files of that release. */
import { join } from 'node:path'
import { data, load } from 'tutti'
import { orders } from './requests.ts'

export const uses: Readonly<Record<string, (folder: string) => Promise<unknown>>> = {
  'load opens a pipeline with dates and target encoding': async (folder) => {
    await using model = await load(join(folder, 'pipeline'))
    return await model.predictRows(orders)
  },
  'load opens a forecaster': async (folder) => {
    await using model = await load(join(folder, 'forecaster'), { kind: 'forecaster' })
    const history = await data.readFile(join(folder, 'later-sales.csv'), { target: 'units' })
    return [await model.forecast(), await model.forecast({ history, horizon: 2, level: 0.9 }), (await model.evaluate(history)).testScores]
  },
}
