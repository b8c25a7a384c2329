import { packagesLoadedBy } from '@drover/test/kit/loaded-packages.ts'
import { expect, it } from 'vitest'
import { ROUTES } from './index.ts'

it('the routes entry point does not import zod', () => {
  expect(packagesLoadedBy(new URL('index.ts', import.meta.url))).not.toContain('zod')
  expect(ROUTES['health.read'].path).toBe('/api/v1/health')
  expect(packagesLoadedBy(new URL('schemas.ts', import.meta.url))).toContain('zod')
})
