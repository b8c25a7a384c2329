import { expect, it } from 'vitest'
import { parseVoterConditions } from './node-list.ts'

const node = (name: string, ...conditions: readonly (readonly [type: string, status: string])[]) => ({
  metadata: { name },
  status: { conditions: conditions.map(([type, status]) => ({ type, status })) },
})

it('returns the EtcdIsVoter condition of each Node that has one', () => {
  const items = [
    node('one', ['Ready', 'True'], ['EtcdIsVoter', 'True']),
    node('two', ['EtcdIsVoter', 'False']),
    node('w1', ['Ready', 'True']),
    { metadata: { name: 'new' } },
  ]
  expect([...parseVoterConditions(JSON.stringify({ items }))]).toEqual([
    ['one', true],
    ['two', false],
  ])
})

it.each(['', '{}', '{"items":[{}]}'])('returns no voter conditions for the invalid Node list %s', (text) =>
  expect(parseVoterConditions(text).size).toBe(0),
)
