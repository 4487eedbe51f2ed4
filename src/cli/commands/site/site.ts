import { ConfigError } from '../../../base/errors.ts'
import { requireSitePackages } from '../../../base/memory/optional-packages.ts'
import { isAddress } from '../../../base/text/address.ts'
import { pathArgument } from '../../files/declared-paths.ts'
import { nameOfData } from '../../../workflows/read/load-data.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { repeatable } from '../../terminal/parse.ts'

const examples = `
Examples:
  tutti site join INVITATION --name north --table patients=patients.csv
  tutti site run --trust FINGERPRINT
  tutti site approve
  tutti site log
  tutti site models

A site only dials out, also through HTTPS_PROXY. Its key, rules and log are in TUTTI_HOME (default: ~/.tutti).`

const groupFlag = ['--group <name>', 'the group, if you have sites in several'] as const

/** This module is imported late, so that `--help` is fast. */
async function actions(): Promise<typeof import('./site-actions.ts')> {
  requireSitePackages()
  return await import('./site-actions.ts')
}

/** `tutti site` has the commands of an owner of data. */
export const addSite: AddCommand = (program, context) => {
  const site = program
    .command('site')
    .summary('let a group learn from your table, which stays with you')
    .description('Lets a group learn from your table. Your rows stay on this machine, and only masked sums leave it.')
    .addHelpText('after', examples)
  site
    .command('join')
    .description('Makes the key and the rules of a site, and waits until the coordinator has admitted it.')
    .addArgument(pathArgument('input', '<invitation>', 'the invitation from the coordinator, or a file that contains it'))
    .requiredOption('--name <name>', 'the name of your site, such as north')
    .requiredOption(
      '--table <name=file>',
      'a table to offer, under the name that the group has agreed on (default: that of the file); may be repeated',
      repeatable(parseTable),
    )
    .option('--query <sql>', 'the query whose result is the table, if its file is a postgres:// address')
    .action(async (invitation: string, flags) => (await actions()).join(invitation, flags, context))
  site
    .command('run')
    .description('Answers the requests of the coordinator within your rules, until you stop it with Ctrl-C.')
    .option('--trust <fingerprint>', 'the fingerprint of the group, after you have compared it with the other owners; it is remembered')
    .option(...groupFlag)
    .action(async (flags) => (await actions()).run(flags, context))
  site
    .command('approve')
    .description('Lists the requests that wait for you, or approves one.')
    .argument('[id]', 'the request to approve')
    .option('--refuse', 'refuse the request instead, or withdraw its approval')
    .option(...groupFlag)
    .action(async (id: string | undefined, flags) => (await actions()).approve(id, flags, context))
  site
    .command('log')
    .description('Prints every request, and everything that has left the site.')
    .option(...groupFlag)
    .action(async (flags) => (await actions()).log(flags, context))
  site
    .command('show')
    .description('Prints the group, the rules, the approvals and the spent privacy budget of the site, and checks its tables.')
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (flags) => (await actions()).show(flags, context))
  site
    .command('models')
    .description('Lists the models and reports that the site has received.')
    .option(...groupFlag)
    .option('--json', 'print one JSON document')
    .action(async (flags) => (await actions()).models(flags, context))
  site
    .command('convert')
    .description('Prints your rows as CSV in the names, words and units of the group, which its models expect.')
    .argument('<table>', 'the name of a table in your rules')
    .addArgument(pathArgument('input', '[file]', 'new rows in the form of that table (default: its own file)'))
    .option(...groupFlag)
    .action(async (table: string, file: string | undefined, flags) => (await actions()).convert(table, file, flags, context))
}

/** A file without a name gives its own. */
function parseTable(text: string): readonly [string, string] {
  const at = text.indexOf('=')
  if (at < 0 || isAddress(text)) return [nameOfData(text), text]
  if (at > 0 && at < text.length - 1) return [text.slice(0, at), text.slice(at + 1)]
  throw new ConfigError(`expected NAME=FILE, such as patients=patients.csv, got '${text}'`)
}
