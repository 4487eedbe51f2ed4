/** `tutti install gpu --hosts` copies a small release to hosts that have only sshd. The tests build on each other. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { standInPlugin } from '../device/stand-in-plugin.ts'
import { ptxas, tinyRelease } from '../install/tiny-release.ts'
import { skipsWithout } from '../skips-without.ts'
import { bare, hasSshHosts, prepared, SshHosts } from './ssh-hosts.ts'

/** The command has fixed wheels, so this script takes its place. */
const scriptFor = (release: object): string => `import { runInstall } from '/opt/tutti/src/cli/commands/install/run-install.ts'
import { watchInterrupts } from '/opt/tutti/src/cli/terminal/interrupts.ts'
import { Output } from '/opt/tutti/src/cli/terminal/output.ts'
const output = new Output(process.stdout, process.stdout, false)
const context = { output, interrupts: () => watchInterrupts(output, process.exit) }
await runInstall({ from: 'wheels', hosts: process.argv.slice(2) }, context, ${JSON.stringify(release)}).catch((error) => console.log(error.message))`

describe.skipIf(skipsWithout('test hosts', hasSshHosts) || process.arch !== 'x64')('the libraries for GPUs', { timeout: 300_000 }, () => {
  let hosts: SshHosts
  const folder = `.cache/tutti/${tinyRelease().release.folder}`
  beforeAll(async () => {
    const mounts = { '/opt/tutti/src': fileURLToPath(new URL('../../src', import.meta.url)) }
    hosts = await SshHosts.start({ a: { ...prepared, mounts }, b: bare })
    const { release, contents } = tinyRelease(readFileSync(standInPlugin(hosts.shared, 1, 0)))
    for (const [name, bytes] of contents) await hosts.write('a', `wheels/${name}`, bytes)
    await hosts.write('a', 'install.mjs', scriptFor(release))
    return () => hosts.close()
  }, 120_000)

  it('reach the hosts that answer, and are sent only once', async () => {
    expect(await hosts.output('a', 'node install.mjs a b:2 nobody@b')).toMatch(/hosts: nobody@b cannot be reached.*ssh-copy-id/)
    expect(await hosts.output('b', `${folder}/${ptxas}`)).toBe('assembled\n')
    expect(await hosts.output('a', 'node install.mjs b')).toContain(`b: already installed in /home/user/${folder}`)
  })

  it("are found by a worker whose host lacks the driver's cache", async () => {
    const cache = 'XDG_CACHE_HOME=/home/user/.cache'
    expect(await hosts.output('a', `${cache} node install.mjs other@b`)).toContain(`other@b: installed in /home/other/${folder}`)
    const train = 'tutti run --workload mlp/waveform --steps 1 --workers 1 --hosts other@b --device gpu'
    expect((await hosts.run('a', `${cache} ${train}`)).stderr).toMatch(/\/home\/other\/\S+xla_cuda_plugin\.so has an unknown interface/)
  })

  it.each([
    ['a full disk', 'size=8k', /b did not get the libraries.* free in \/mnt\/tutti\/gpu.*XDG_CACHE_HOME/],
    ['a disk with noexec', 'noexec', /b did not get the libraries.*noexec.*XDG_CACHE_HOME/],
  ])('leave nothing on %s', async (_, options, message) => {
    await hosts.root('a', 'chmod 777 /mnt')
    await hosts.root('b', `mount -t tmpfs -o ${options} tmpfs /mnt`)
    expect(await hosts.output('a', 'XDG_CACHE_HOME=/mnt node install.mjs b')).toMatch(message)
    await expect.poll(() => hosts.output('b', 'find /mnt/tutti/gpu -mindepth 1 -type d')).toBe('')
  })

  it('are refused after a damaged transfer', async () => {
    await hosts.root('b', `printf '#!/bin/sh\\n/usr/bin/head "$@" | tr a b\\n' >/usr/local/bin/head; chmod 755 /usr/local/bin/head`)
    await hosts.output('b', `rm -r ${folder}`)
    expect(await hosts.output('a', 'node install.mjs b')).toMatch(/another SHA-256 \(check the network/)
    await expect.poll(() => hosts.output('b', 'find .cache/tutti/gpu -mindepth 1 -type d')).toBe('')
  })
})
