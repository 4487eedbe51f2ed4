import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { withoutLibfabric, withoutUnusedPlugins } from './unused-plugins.ts'

const folder = tempFolder('plugins')
const systemFile = 'etc/openmpi/openmpi-mca-params.conf'
const debian = { [systemFile]: '# mtl = psm\nmtl = ^ofi\nbtl = ^uct\n' }

function hostWith(files: Readonly<Record<string, string>>, environment = {}) {
  const root = mkdtempSync(join(folder, 'host-'))
  for (const [name, text] of Object.entries({ 'dev/null': '', ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  return { environment, root, home: join(root, 'home') }
}

const settingFor = (...host: Parameters<typeof hostWith>) => withoutUnusedPlugins(hostWith(...host)).OMPI_MCA_mtl

it.each([
  [{}, '^ofi'],
  [{ 'dev/infiniband/uverbs0': '' }, undefined],
  [{ 'etc/openmpi-mca-params.conf': 'btl = ofi' }, undefined],
])('excludes libfabric only if nothing needs it: %o', (files, setting) => {
  const host = hostWith({ 'etc/openmpi-mca-params.conf': '# btl = tcp', ...files })
  expect(withoutLibfabric(join(host.root, 'lib/libmpi.so'), host).OMPI_MCA_btl).toBe(setting)
})

it('adds the plug-ins for missing devices to those that the system excludes', () => {
  expect(settingFor(debian)).toBe('^ofi,psm,psm2')
  expect(settingFor({ [systemFile]: '' })).toBe('^psm,psm2')
})

it.each([
  ['an Omni-Path device', { ...debian, 'dev/hfi1_0': '' }, {}],
  ['an InfiniPath device', { ...debian, 'dev/ipath': '' }, {}],
  ['a system that chooses a plug-in', { [systemFile]: 'mtl = psm2\n' }, {}],
  ['a system with fixed settings', { ...debian, 'etc/openmpi/openmpi-mca-params-override.conf': '' }, {}],
  ['another system', {}, {}],
  ['a file of the user', { ...debian, 'home/.openmpi/mca-params.conf': '' }, {}],
  ['a variable of the user', debian, { OMPI_MCA_mtl: 'ofi' }],
  ['other files of settings', debian, { OMPI_MCA_mca_base_param_files: 'mine.conf' }],
])('sets nothing for %s', (_, files, environment) => {
  expect(settingFor(files, environment)).toBeUndefined()
})
