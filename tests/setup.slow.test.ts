/** The scripts install system packages only where the README says so. A program on the PATH stands in for apt-get, and records its calls. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { tempFolder } from './temp-folder.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const folder = tempFolder('tutti-setup-')
let machines = 0

/** A copy of the scripts, and a PATH without Open MPI. */
function freshMachine() {
  const home = join(folder, String(++machines))
  const [bin, calls] = [join(home, 'bin'), join(home, 'calls')]
  mkdirSync(bin, { recursive: true })
  writeFileSync(join(bin, 'apt-get'), `#!/bin/sh\necho "$@" >> '${calls}'\n`, { mode: 0o755 })
  const known = 'libdnnl2 libdnnl3.6 libdnnl3.10 libdnnl3.11-dev libopenmpi3 libopenmpi3t64 openmpi-bin'
  writeFileSync(join(bin, 'apt-cache'), `#!/bin/sh\nprintf '%s\\n' ${known}\n`, { mode: 0o755 })
  for (const name of ['project.mjs', 'system-packages.mjs']) cpSync(join(root, 'scripts', name), join(home, 'scripts', name))
  writeFileSync(
    join(home, 'install.mjs'),
    `import { chooseSystemPackages, installSystemPackages } from './scripts/system-packages.mjs'
     await installSystemPackages(await chooseSystemPackages(['run'], process.argv[2] === 'again'))`,
  )
  const start = (program: string, args: string[], input: string, more = {}): string => {
    const env = { PATH: bin, SHELL: '/bin/sh', ...more }
    const { stdout, stderr } = spawnSync(program, args, { cwd: home, env, input, encoding: 'utf8' })
    return stdout + stderr
  }
  return {
    calls: (): string => (existsSync(calls) ? readFileSync(calls, 'utf8') : ''),
    withoutTerminal: (args = ['install.mjs'], env = {}) => start(process.execPath, args, '', env),
    inTerminal: (typed: string, rest = '', env = {}) =>
      start('/usr/bin/script', ['-qec', `'${process.execPath}' install.mjs ${rest}`, '/dev/null'], typed, env),
  }
}

const question = /Install Open MPI.* with apt-get\?/
const installed = /install --yes \S+ openmpi-bin libopenmpi3t64( libdnnl3\.10)?\n/

describe.runIf(process.platform === 'linux' && process.getuid?.() === 0 && existsSync('/usr/bin/script'))('as root', () => {
  it('npm run tutti never calls apt-get', () => {
    const machine = freshMachine()
    expect(machine.withoutTerminal([join(root, 'scripts/tutti.mjs'), '--version'])).toMatch(/^\d+\.\d+\.\S+\n$/)
    expect(machine.calls()).toBe('')
  })

  it('installs without a question if there is no terminal', () => {
    const machine = freshMachine()
    expect(machine.withoutTerminal()).not.toMatch(question)
    expect(machine.calls()).toMatch(installed)
  })

  it('asks in a terminal, also if the output goes to a file, and installs after a yes', () => {
    const machine = freshMachine()
    expect(machine.inTerminal('y\n', '> log 2>&1')).toMatch(question)
    expect(machine.calls()).toMatch(installed)
  })

  it('installs nothing by default, and asks again only in npm run setup', () => {
    const machine = freshMachine()
    expect(machine.inTerminal('\n')).toMatch(/you declined.*sudo apt-get install openmpi-bin/)
    expect(machine.inTerminal('y\n')).not.toMatch(question)
    expect(machine.inTerminal('no\n', 'again')).toMatch(question)
    expect(machine.calls()).toBe('')
  })

  it('obeys TUTTI_SYSTEM_PACKAGES without a question', () => {
    const machine = freshMachine()
    expect(machine.withoutTerminal(undefined, { TUTTI_SYSTEM_PACKAGES: '0' })).toContain('TUTTI_SYSTEM_PACKAGES=0')
    expect(machine.calls()).toBe('')
    expect(machine.inTerminal('', '', { TUTTI_SYSTEM_PACKAGES: '1' })).not.toMatch(question)
    expect(machine.calls()).toMatch(installed)
  })
})
