// Finds and installs missing system packages. They are optional, so nothing here throws.
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { isFresh, run, writeStamp } from './project.mjs'

/** The system packages that tutti uses: a test for each, and its possible Debian names, newest first. `.*` means any minor version. */
const systemParts = [
  {
    what: 'Open MPI',
    for: 'run',
    present: () => hasCommand('mpirun') && hasLibrary('libmpi.so'),
    packages: [['openmpi-bin'], ['libopenmpi40', 'libopenmpi3t64', 'libopenmpi3']],
  },
  { what: 'oneDNN', for: 'run', present: () => hasLibrary('libdnnl.so'), packages: [['libdnnl3.*', 'libdnnl3', 'libdnnl2']] },
  { what: 'Chromium', for: 'test', present: () => hasCommand('chromium'), packages: [['chromium']] },
  { what: 'iproute2', for: 'test', present: () => hasCommand('ip'), packages: [['iproute2']] },
  { what: 'ffmpeg', for: 'slow test', present: () => hasCommand('ffmpeg'), packages: [['ffmpeg']] },
  { what: 'tcpdump', for: 'slow test', present: () => hasCommand('tcpdump'), packages: [['tcpdump']] },
  { what: 'LaTeX', for: 'slow test', present: () => hasCommand('pdflatex'), packages: [['texlive-latex-recommended']] },
  {
    what: 'Mosquitto',
    for: 'slow test',
    present: () => existsSync('/usr/sbin/mosquitto'),
    packages: [['mosquitto']],
    services: ['mosquitto'],
  },
  {
    what: 'PostgreSQL',
    for: 'slow test',
    present: () => existsSync('/usr/lib/postgresql') && readdirSync('/usr/lib/postgresql').some(hasInitdb),
    packages: [['postgresql']],
    services: ['postgresql'],
  },
  {
    what: 'RabbitMQ',
    for: 'slow test',
    present: () => existsSync(process.env.RABBITMQ_SERVER ?? '/usr/lib/rabbitmq/bin/rabbitmq-server'),
    packages: [['rabbitmq-server']],
    services: ['rabbitmq-server', 'epmd.socket', 'epmd'],
  },
]

/** A question without an answer counts as declined after this time, so that an unattended terminal does not hang. */
const answerTimeoutMs = 60_000

const namesOf = (parts) => parts.map((part) => part.what).join(', ')

/**
 * Decides which system packages to install. That needs root on Debian or Ubuntu, and the user's consent if there is a terminal. If some
 * stay missing, it prints how to install them.
 * @param needs - Any of `run`, `test` and `slow test`
 * @param again - Ignore an earlier failure or refusal
 * @returns the parts for `installSystemPackages`
 */
export async function chooseSystemPackages(needs, again) {
  const missing = process.platform === 'linux' ? systemParts.filter((part) => needs.includes(part.for) && !part.present()) : []
  if (missing.length === 0) return []
  const reason = await reasonNotToInstall(namesOf(missing), again)
  if (reason === undefined) return missing
  sayMissing(missing, reason)
  return []
}

async function reasonNotToInstall(names, again) {
  const setting = process.env.TUTTI_SYSTEM_PACKAGES
  if (setting && setting !== '1') return `TUTTI_SYSTEM_PACKAGES=${setting}`
  if (!hasCommand('apt-get')) return 'not installed, no apt-get here'
  if (process.getuid() !== 0) return 'not installed, and only root may install it'
  if (setting === '1') return undefined
  if (!again && isFresh('system-packages', names)) return 'installing it failed before; `npm run setup` tries again'
  if (!process.stdin.isTTY) return undefined
  if (!again && isFresh('declined-packages', names)) return 'you declined; `npm run setup` asks again'
  const answer = await ask(`Install ${names} with apt-get? tutti also works without. [y/N] `)
  if (answer === undefined) return 'the question got no answer'
  if (/^y(es)?$/i.test(answer.trim())) return undefined
  writeStamp('declined-packages', names)
  return 'you declined; `npm run setup` asks again'
}

/** Reads one line from the terminal. @returns undefined at the end of the input, or after `answerTimeoutMs` */
async function ask(question) {
  try {
    // The output may be redirected to a file, where the user would not see the question.
    writeFileSync('/dev/tty', question)
  } catch {
    process.stderr.write(question)
  }
  const lines = createInterface({ input: process.stdin, signal: AbortSignal.timeout(answerTimeoutMs) })
  const { value } = await lines[Symbol.asyncIterator]().next()
  lines.close()
  if (value === undefined) process.stderr.write('\n')
  return value
}

function sayMissing(parts, reason) {
  const byHand = `sudo apt-get install ${parts.flatMap((part) => part.packages.map((choices) => choices.at(-1))).join(' ')}`
  process.stderr.write(`set-up: without ${namesOf(parts)} (${reason}); the rest works. On Debian or Ubuntu: ${byHand}\n`)
}

/** Installs the parts that `chooseSystemPackages` returned. */
export async function installSystemPackages(parts) {
  if (parts.length === 0) return
  process.stderr.write(`installing ${namesOf(parts)} with apt-get (TUTTI_SYSTEM_PACKAGES=0 prevents it) …\n`)
  const updated = await apt(['update'])
  const available = availablePackages()
  const wanted = parts.flatMap((part) => part.packages).flatMap((choices) => firstAvailable(choices, available) ?? [])
  const newServices = parts.flatMap((part) => part.services ?? []).filter((name) => !hasService(name))
  const installed = wanted.length > 0 && (await apt(['install', '--yes', '--no-install-recommends', ...wanted]))
  for (const name of newServices) turnOff(name)
  if (installed && parts.every((part) => part.present())) return
  writeStamp('system-packages', namesOf(parts))
  sayMissing(parts, updated ? 'apt-get could not install it' : 'apt-get update failed')
}

async function apt(args) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
  return (await run('apt-get', ['-qq', '-o', 'Dpkg::Use-Pty=0', ...args], { env, stdio: 'ignore' })) === 0
}

function hasService(name) {
  return existsSync(`/lib/systemd/system/${name.includes('.') ? name : `${name}.service`}`)
}

/** Debian starts the services that it installs, but the tests start their own. Each command does nothing where it does not apply. */
function turnOff(service) {
  spawnSync('systemctl', ['disable', '--now', service], { stdio: 'ignore' })
  spawnSync('/usr/sbin/invoke-rc.d', [service, 'stop'], { stdio: 'ignore' })
  spawnSync('/usr/sbin/update-rc.d', [service, 'disable'], { stdio: 'ignore' })
}

/** One call lists all packages, because each call takes a second in a container, where apt keeps no index. */
function availablePackages() {
  const { stdout } = spawnSync('apt-cache', ['pkgnames'], { encoding: 'utf8', maxBuffer: 2 ** 26 })
  return stdout?.split('\n') ?? []
}

function firstAvailable(choices, available) {
  return choices.flatMap((choice) => {
    const pattern = new RegExp(`^${choice.replace('.*', String.raw`\.\d+`)}$`)
    return available.filter((name) => pattern.test(name)).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
  })[0]
}

function hasInitdb(version) {
  return existsSync(`/usr/lib/postgresql/${version}/bin/initdb`)
}

function hasCommand(name) {
  return (process.env.PATH ?? '').split(':').some((folder) => folder !== '' && existsSync(`${folder}/${name}`))
}

function hasLibrary(name) {
  const ldconfig = ['/sbin/ldconfig', '/usr/sbin/ldconfig'].find(existsSync)
  return ldconfig !== undefined && spawnSync(ldconfig, ['-p'], { encoding: 'utf8' }).stdout.includes(`${name}`)
}
