import { expect, it, vi } from 'vitest'

vi.mock('zod', () => {
  throw new Error('zod was loaded')
})

it('needs no zod', async () => {
  const { render, say } = await import('./index.ts')
  expect(render(say('run.resumed'))).toBe('run resumed')
})
