import { requireSitePackages } from '../../../base/memory/optional-packages.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { integerIn, numberIn, parseCells, parseList, repeatable } from '../../terminal/parse.ts'
import { addGroupFitFlags } from '../fit/fit.ts'

const examples = `
Examples:
  tutti group demo --data people.csv --by region --target income --estimator hist-gradient-boosting
  tutti group create clinics --address hub.example.org:443
  tutti group admit north
  tutti group describe patients --target stroke
  tutti fit --group clinics --data patients --target stroke --estimator hist-gradient-boosting

The broker runs while a command of the coordinator needs it. Keys and members are in TUTTI_HOME (default: ~/.tutti).`

const groupFlag = ['--group <name>', 'the group, if you have several'] as const
const timeoutFlag = ['--timeout-ms <ms>', 'the longest wait for a site to connect', integerIn({ min: 1 }), 5000] as const
const parseInvitations = integerIn({ min: 1, max: 200 })

/** This module is imported late, so that `--help` is fast. */
async function actions(): Promise<typeof import('./group-actions.ts')> {
  requireSitePackages()
  return await import('./group-actions.ts')
}

/** `tutti group` has the commands of a coordinator. */
export const addGroup: AddCommand = (program, context) => {
  const group = program
    .command('group')
    .summary('coordinate sites that learn together, while their rows stay with them')
    .description('Coordinates sites that train one model together. The coordinator has no rows, and sees only sums over all sites.')
    .addHelpText('after', examples)
  const demo = group
    .command('demo')
    .description('Divides a table among sites on this machine, each with its own process, and fits an estimator between them.')
    .addOption(pathOption('table', '--data <file>', 'your table, such as my.csv').makeOptionMandatory())
    .requiredOption('--by <column>', 'the column whose values are the sites, such as region')
  addGroupFitFlags(demo, program.commands.find((each) => each.name() === 'fit')!).action(async (flags) =>
    (await actions()).demo(flags, context),
  )
  group
    .command('create')
    .description('Makes the keys and the certificate of a new group, and prints an invitation for each site.')
    .argument('<name>', 'the name of the group, such as clinics')
    .option('--address <host:port>', 'where the sites reach this machine')
    .option(
      '--listen <[host:]port>',
      'where the broker listens, if a router or load balancer forwards to it (default: the port of --address)',
    )
    .option('--broker <url>', 'use another MQTT broker, such as Mosquitto: wss://HOST:PORT or mqtts://HOST:PORT')
    .addOption(pathOption('input', '--certificate <file>', 'the certificate of that broker, unless an authority has signed it'))
    .option('--sites <n>', 'number of invitations', parseInvitations, 3)
    .option('--json', 'print one JSON document')
    .action(async (name: string, flags) => (await actions()).create(name, flags, context))
  group
    .command('invite')
    .description('Prints invitations for further sites. Each can be used once.')
    .option('--sites <n>', 'number of invitations', parseInvitations, 1)
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (flags) => (await actions()).invite(flags, context))
  group
    .command('admit')
    .description('Waits until the named sites have asked to join, admits them, and prints the new fingerprint.')
    .argument('<names...>', 'the names that their owners have chosen')
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (names: string[], flags) => (await actions()).admit(names, flags, context))
  group
    .command('remove')
    .description('Removes a site, so that its key is refused, and prints the new fingerprint.')
    .argument('<name>', 'the name of the site')
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (name: string, flags) => (await actions()).remove(name, flags, context))
  group
    .command('show')
    .description('Prints the address, the sites and the fingerprint of a group.')
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (flags) => (await actions()).show(flags, context))
  group
    .command('describe')
    .description('Lists the sites that are online, their tables and budgets. For a table, it adds pooled statistics and warnings.')
    .argument('[table]', 'the name under which the sites offer a table')
    .option('--target <column>', 'the column to predict; the sites then also compare the effects of the other columns')
    .option('--ignore <a,b>', 'columns to leave out', repeatable(parseCells))
    .option(...timeoutFlag)
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (table: string | undefined, flags) => (await actions()).describe(table, flags, context))
  group
    .command('propose')
    .description('Sends the owners one plan for several jobs, and prints their answers so far. They can answer on another day.')
    .argument('<table>', 'the name under which the sites offer a table')
    .requiredOption('--estimator <a,b>', 'the estimators; mlp stands for all networks', repeatable(parseList))
    .requiredOption('--until <day>', 'the last day of the plan, as YYYY-MM-DD')
    .option('--target <column>', 'the column to predict')
    .option('--ignore <a,b>', 'columns to leave out', repeatable(parseCells))
    .option('--test <fraction>', 'fraction of the rows to hold out (default: 0.2, or 0 without a target)', numberIn({ min: 0 }))
    .option('--epsilon <n>', 'the epsilon of each job, with differential privacy', numberIn({ min: 0.001, max: 1000 }))
    .option(...timeoutFlag)
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (table: string, flags) => (await actions()).propose(table, flags, context))
  group
    .command('send')
    .description('Sends the owners the model of a program, or one that did not reach them. tutti fit and tutti run send theirs.')
    .addArgument(pathArgument('input', '<folder>', 'a folder with model.safetensors or model.onnx, and perhaps report.html'))
    .option(...timeoutFlag)
    .option(...groupFlag)
    .action(async (dir: string, flags) => (await actions()).send(dir, flags, context))
}
