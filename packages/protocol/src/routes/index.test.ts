import { packagesLoadedBy } from '@drover/test/kit/loaded-packages.ts'
import { expect, it } from 'vitest'
import { fillPath } from './index.ts'

it('the routes entry point does not import zod', () => {
  expect(packagesLoadedBy(new URL('index.ts', import.meta.url))).not.toContain('zod')
  expect(fillPath('/hosts/:name', { params: { name: 'one' } })).toBe('/hosts/one')
  expect(packagesLoadedBy(new URL('table.ts', import.meta.url))).toContain('zod')
})
