import { expect, it } from 'vitest'
import { serversFirst } from './plan-view.ts'

it('hosts are sorted with servers first, then by name with numbers in numeric order', () => {
  const members = [
    { host: 'node-10', role: 'agent' },
    { host: 'node-2', role: 'agent' },
    { host: 'z', role: 'server' },
  ] as const
  expect(members.toSorted(serversFirst).map(({ host }) => host)).toEqual(['z', 'node-2', 'node-10'])
})
