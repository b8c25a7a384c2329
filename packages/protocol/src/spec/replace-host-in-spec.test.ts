import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { replaceHostInSpec } from './replace-host-in-spec.ts'

const servers = { names: ['one', 'two'] }

it.each([
  ['a server', 'two', { servers: { names: ['one', 'spare'] }, agents: { names: ['w1'] } }],
  ['an agent', 'w1', { servers, agents: { names: ['spare'] } }],
])('replaceHostInSpec swaps the name of %s for that of its replacement', (_which, name, wanted) =>
  expect(replaceHostInSpec(buildSpec({ servers, agents: { names: ['w1'] } }), name, 'spare')).toMatchObject(
    wanted,
  ),
)

it('removes an agent without a replacement, but never a server', () => {
  const spec = buildSpec({ servers, agents: { names: ['w1'] } })
  expect(Object.keys(replaceHostInSpec(spec, 'w1', undefined))).not.toContain('agents')
  expect(replaceHostInSpec(spec, 'two', undefined)).toEqual(spec)
  const both = buildSpec({ servers, agents: { names: ['w1'], select: { role: 'worker' } } })
  expect(replaceHostInSpec(both, 'w1', undefined).agents).toEqual({ select: { role: 'worker' } })
})
