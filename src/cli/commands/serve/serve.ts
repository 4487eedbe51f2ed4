import { pathArgument } from '../../files/declared-paths.ts'
import { argument, integerIn, numberIn, parseCount } from '../../terminal/parse.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { addForecastFlags } from '../forecast/flags.ts'
import { addTextFlags } from '../predict/text-flags.ts'
import type { ModelFlags } from '../../../workflows/predict/model-flags.ts'
import { addDeviceFlags } from '../../options/device-flags.ts'
import { asErrorOf } from '../../../workflows/flags.ts'

/** The flags of `tutti serve`. */
export interface ServeFlags extends ModelFlags {
  readonly host: string
  readonly port: number
  readonly name: string
}

const examples = `
Examples:
  tutti serve runs/best --port 8080
  curl localhost:8080/predict -d @rows.json

POST /predict takes a list of rows, and answers as tutti predict --json does. GET / shows an example for the model.
The routes below /v2 are those of the Open Inference Protocol, which the clients of KServe and Triton use.
The server has no TLS and no logins, so put a proxy in front of it. SIGTERM and Ctrl-C finish the open requests.`

/** `tutti serve` answers HTTP requests with a saved model. */
export const addServe: AddCommand = (program, context) => {
  const command = program
    .command('serve')
    .summary('predict over HTTP')
    .description('Serves a saved model over HTTP. With the same --batch-size, it has the same answers as tutti predict.')
    .addArgument(pathArgument('model', '<model>', 'a run folder, a model file or a pretrained model, as for tutti predict'))
    .option('--port <n>', 'port to listen on; 0 takes a free one', integerIn({ min: 0, max: 65_535 }), 8080)
    .option('--host <address>', 'address to listen on; 0.0.0.0 lets other machines in', '127.0.0.1')
    .option('--name <name>', 'name of the model in /v2/models/NAME', 'model')
    .option(
      '--batch-size <n>',
      'rows that a network computes at once; fewer are padded; a GPU takes up to 64 unless this is set',
      argument(parseCount),
      16,
    )
    .option('--top <k>', 'number of most likely classes per row', argument(parseCount), 1)
    .option('--probability-of <class>', 'also answer with the probability of this class')
    .option('--min-score <x>', 'lowest score of a predicted box, from 0 to 1 (default: 0.3)', numberIn({ min: 0, max: 1 }))
    .option('--values', 'answer with the raw outputs, even for a classifier')
    .option('--image-size <pixels>', 'side of the images of a pretrained model (default: set by the model)', argument(parseCount))
  addForecastFlags(addTextFlags(addDeviceFlags(command), false), false)
    .option('--json', 'print the address as JSON when the server is ready')
    .addHelpText('after', examples)
    .action(async (from: string, flags: ServeFlags) => {
      const typed = Object.keys(flags).filter((name) => command.getOptionValueSource(name) === 'cli')
      // This module is imported late, so that `--help` is fast.
      const { runServe } = await import('./run-serve.ts')
      await runServe(from, { ...flags, typed }, context).catch((error: unknown) => Promise.reject(asErrorOf('serve', error)))
    })
}
