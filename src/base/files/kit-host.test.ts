import { expect, it } from 'vitest'
import { withoutKit } from './kit-host.ts'

it('removes only the paths of the kit from an environment', () => {
  const own = { PATH: '/kits/bin::/usr/bin', EMPTY: '' }
  const ofKit = { TUTTI_KIT: '/kit', OPAL_PREFIX: '/kit', LD_LIBRARY_PATH: '/kit/lib:/kit/lib', PATH: `/kit/bin:${own.PATH}` }
  expect(withoutKit({ ...own, ...ofKit })).toEqual(own)
  expect(withoutKit(own)).toEqual(own)
})
