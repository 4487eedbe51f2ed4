// Finds and installs missing npm packages and system packages.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { at, isFresh, run, runNpm, writeStamp } from './project.mjs'

/** Every package of the lock file that this platform needs is installed in its locked version. */
export function nodeModulesAreComplete() {
  const installedFile = at('node_modules/.package-lock.json')
  if (!existsSync(installedFile)) return false
  const locked = JSON.parse(readFileSync(at('package-lock.json'), 'utf8')).packages
  const installed = JSON.parse(readFileSync(installedFile, 'utf8')).packages
  return Object.entries(locked).every(([path, { version, optional, peer }]) => {
    // Packages that are optional for users are needed in a clone.
    if (path === '') return Object.keys(locked[path].optionalDependencies).every((name) => `node_modules/${name}` in installed)
    // Binaries for other platforms are optional, so they may be absent.
    return installed[path] === undefined ? optional === true || peer === true : installed[path].version === version
  })
}

/** Runs `npm ci`, which replaces node_modules. @returns whether it succeeded */
export async function installNodeModules() {
  process.stderr.write('installing packages with npm ci …\n')
  const status = await runNpm(['ci', '--include=dev', '--include=optional', '--no-fund', '--no-audit'])
  if (status !== 0) process.stderr.write('set-up: npm ci failed — the npm registry must be reachable (see the lines above)\n')
  return status === 0
}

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
  {
    what: 'RabbitMQ',
    for: 'slow test',
    present: () => existsSync(process.env.RABBITMQ_SERVER ?? '/usr/lib/rabbitmq/bin/rabbitmq-server'),
    packages: [['rabbitmq-server']],
    services: ['rabbitmq-server', 'epmd.socket', 'epmd'],
  },
]

/**
 * Installs missing system packages, as root on Debian and Ubuntu. Otherwise, prints what is missing and how to install it. It never throws,
 * because these packages are optional.
 * @param forTests - also install the packages that only the tests need
 * @param forSlowTests - also install the packages that only the slow tests need
 * @param again - retry even if an earlier attempt failed
 */
export async function installSystemPackages({ forTests, forSlowTests, again }) {
  if (process.platform !== 'linux') return
  const isNeeded = { run: true, test: forTests, 'slow test': forSlowTests }
  const missing = systemParts.filter((part) => isNeeded[part.for] && !part.present())
  if (missing.length === 0) return
  const names = missing.map((part) => part.what).join(', ')
  const byHand = `sudo apt-get install ${missing.flatMap((part) => part.packages.map((choices) => choices.at(-1))).join(' ')}`
  const say = (why) => process.stderr.write(`set-up: without ${names} (${why}); the rest works. On Debian or Ubuntu: ${byHand}\n`)
  if (process.env.TUTTI_SYSTEM_PACKAGES === '0') return say('TUTTI_SYSTEM_PACKAGES=0')
  if (!hasCommand('apt-get')) return say('not installed, no apt-get here')
  if (process.getuid() !== 0) return say('not installed, and only root may install it')
  if (!again && isFresh('system-packages', names)) return say('installing it failed before; `npm run setup` tries again')
  process.stderr.write(`installing ${names} with apt-get (TUTTI_SYSTEM_PACKAGES=0 prevents it) …\n`)
  const updated = await apt(['update'])
  const wanted = missing.flatMap((part) => part.packages.map(firstAvailable)).filter((name) => name !== undefined)
  const newServices = missing.flatMap((part) => part.services ?? []).filter((name) => !hasService(name))
  const installed = wanted.length > 0 && (await apt(['install', '--yes', '--no-install-recommends', ...wanted]))
  for (const name of newServices) turnOff(name)
  if (installed && missing.every((part) => part.present())) return
  writeStamp('system-packages', names)
  say(updated ? 'apt-get could not install it' : 'apt-get update failed')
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

function firstAvailable(choices) {
  for (const choice of choices) {
    if (!choice.endsWith('.*')) {
      if (spawnSync('apt-cache', ['show', '--no-all-versions', choice], { stdio: 'ignore' }).status === 0) return choice
      continue
    }
    const names = spawnSync('apt-cache', ['pkgnames', choice.slice(0, -1)], { encoding: 'utf8' })
      .stdout.trim()
      .split('\n')
    const [newest] = names.filter((name) => /\.\d+$/.test(name)).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    if (newest !== undefined) return newest
  }
  return undefined
}

function hasCommand(name) {
  return (process.env.PATH ?? '').split(':').some((folder) => folder !== '' && existsSync(`${folder}/${name}`))
}

function hasLibrary(name) {
  const ldconfig = ['/sbin/ldconfig', '/usr/sbin/ldconfig'].find(existsSync)
  return ldconfig !== undefined && spawnSync(ldconfig, ['-p'], { encoding: 'utf8' }).stdout.includes(`${name}`)
}
