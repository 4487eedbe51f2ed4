import { shownText } from '../../base/text/fault-text.ts'
import type { FileNote } from '../../estimators/clean/clean.ts'
import { pathArgument } from '../files/declared-paths.ts'
import type { AddCommand } from '../terminal/context.ts'

const lines = (notes: readonly FileNote[]): string => notes.map(({ file, text }) => `  ${shownText(`${file}: ${text}`)}`).join('\n')

/** `tutti clean` removes private data from what an earlier version has saved. */
export const addClean: AddCommand = (program, { output }) => {
  program
    .command('clean')
    .summary('remove rows and ids from a model of an earlier version')
    .description(
      'Removes training rows, unused id columns and secret links from a model or a run folder of tutti 0.5.0 or earlier. ' +
        'It changes the files in place. The model gives the same answers afterwards.',
    )
    .addArgument(pathArgument('input', '<paths...>', 'run folders, or .onnx and .safetensors files'))
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExamples:\n  tutti clean runs/*\n  tutti clean model.onnx')
    .action(async (paths: string[]) => {
      const { clean } = await import('../../estimators/clean/clean.ts')
      const results = await Array.fromAsync(paths, async (path) => ({ path, ...(await clean(path)) }))
      const texts = results.flatMap(({ path, changed, remaining }) => [
        changed.length > 0 ? `cleaned ${shownText(path)}\n${lines(changed)}` : `nothing to remove from ${shownText(path)}`,
        ...(remaining.length > 0 ? [`its answers need these, so it still contains them\n${lines(remaining)}`] : []),
      ])
      output.result(results, () => texts.join('\n'))
    })
}
