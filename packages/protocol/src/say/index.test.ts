import { packagesLoadedBy } from '@drover/test/kit/loaded-packages.ts'
import { expect, it } from 'vitest'
import { render, say } from './index.ts'

it('the text formatting entry point does not import zod', () => {
  expect(packagesLoadedBy(new URL('index.ts', import.meta.url))).not.toContain('zod')
  expect(render(say('run.resumed'))).toBe('run resumed')
})
