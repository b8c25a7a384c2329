import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { withOtherHost } from './with-other-host.ts'

const servers = { names: ['one', 'two'] }

it.each([
  ['a server', 'two', { servers: { names: ['one', 'spare'] }, agents: { names: ['w1'] } }],
  ['an agent', 'w1', { servers, agents: { names: ['spare'] } }],
])('replaces %s with another host', (_which, name, wanted) =>
  expect(withOtherHost(buildSpec({ servers, agents: { names: ['w1'] } }), name, 'spare')).toMatchObject(
    wanted,
  ),
)

it('removes an agent without a replacement, but never a server', () => {
  const spec = buildSpec({ servers, agents: { names: ['w1'] } })
  expect(Object.keys(withOtherHost(spec, 'w1', undefined))).not.toContain('agents')
  expect(withOtherHost(spec, 'two', undefined)).toEqual(spec)
  const both = buildSpec({ servers, agents: { names: ['w1'], select: { role: 'worker' } } })
  expect(withOtherHost(both, 'w1', undefined).agents).toEqual({ select: { role: 'worker' } })
})
