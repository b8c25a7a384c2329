import { packagesLoadedBy } from '@drover/test/kit/loaded-packages.ts'
import { expect, it } from 'vitest'
import { formatMessage, createMessage } from './index.ts'

it('the text formatting entry point does not import zod', () => {
  expect(packagesLoadedBy(new URL('index.ts', import.meta.url))).not.toContain('zod')
  expect(formatMessage(createMessage('run.resumed'))).toBe('run resumed')
})
