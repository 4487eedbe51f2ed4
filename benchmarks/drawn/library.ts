/** A user's script: `library.ts one-row|many-rows MODEL RECORDS`. It predicts 500 rows one by one, or all in one call. */
import { readFileSync } from 'node:fs'
import { load } from 'tutti'

const [use, path, file] = process.argv.slice(2) as [string, string, string]
const records = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string | number>[]
await using model = await load(path, { kind: 'estimator' })
if (use === 'many-rows') await model.predictRows(records)
else for (let call = 0; call < 500; call++) await model.predictRows([records[call % records.length]!])
