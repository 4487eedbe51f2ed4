import { ConfigError } from '../../../base/errors.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { pathOption } from '../../files/declared-paths.ts'
import { parseHosts } from '../../options/parse-experiment.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { argument, repeatable } from '../../terminal/parse.ts'
import type { InstallFlags } from './run-install.ts'

const examples = `
Examples:
  tutti install gpu
  tutti install gpu --yes --hosts a,b
  tutti install gpu --download wheels    on a machine with a network
  tutti install gpu --from wheels        on a machine without one`

/** `tutti install gpu` fetches what `--device gpu` needs. */
export const addInstall: AddCommand = (program, context) => {
  program
    .command('install')
    .summary('install the libraries for GPUs')
    .description(
      "Downloads XLA's plugin and NVIDIA's libraries for --device gpu, verifies them, and unpacks them into the cache. " +
        "It needs neither Python nor root. The libraries run on Linux x64, with NVIDIA's driver 580 or newer.",
    )
    .argument('<part>', 'the part to install: gpu')
    .option('-y, --yes', "accept NVIDIA's licences, and download without a question")
    .option('--index-url <url>', 'a mirror of the Python Package Index (default: PIP_INDEX_URL, or https://pypi.org/simple)')
    .addOption(pathOption('input', '--from <folder>', 'take the wheels from this folder, and download nothing').conflicts('indexUrl'))
    .addOption(pathOption('report', '--download <folder>', 'only save the wheels in this folder, for --from').conflicts(['from', 'hosts']))
    .option('--hosts <a,b>', 'also copy the installation to these hosts, which need no internet', argument(parseHosts))
    .option('--mpirun-arg <arg>', 'extra arguments for mpirun, as for a run; may be repeated', repeatable(String))
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (part: string, flags: InstallFlags) => {
      if (part !== 'gpu') throw new ConfigError(`install: unknown part '${shownText(part)}' — expected gpu`)
      await (await import('./run-install.ts')).runInstall(flags, context)
    })
}
