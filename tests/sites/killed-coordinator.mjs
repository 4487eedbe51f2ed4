// A coordinator that is killed in the middle of a fit.
import { HistGradientBoostingClassifier, openGroup, Pipeline } from '../../dist/index.js'

const { name, home, out, options } = JSON.parse(process.argv[2])
const group = await openGroup(name, { home, onNote() {} })
const onEvent = (event) => event.type === 'checkpoint' && event.step >= 3 && process.kill(process.pid, 'SIGKILL')
const rows = await group.table('patients', { target: 'stroke' })
await new Pipeline(['auto', new HistGradientBoostingClassifier(options)]).fit(rows, { out, checkpointEverySeconds: 0, onEvent })
