import { createMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { withFindingWaits } from './wait.ts'

const clock = (offset: number) =>
  ({ level: 'fatal', said: createMessage('finding.clock', { host: 'one', offset }), on: [] }) as const
const plan = { actions: [], waits: [], findings: [clock(400_000), { ...clock(1), level: 'note' }] } as const

it("a fatal finding becomes a wait, whose key doesn't change with the numbers in its message", () => {
  const { waits } = withFindingWaits(plan)
  expect(waits.map(({ reason, limit }) => [reason.code, limit])).toEqual([['finding.clock', 120_000]])
  expect(waits.every(({ kind }) => kind === 'finding')).toBe(true)
  expect(withFindingWaits({ ...plan, findings: [clock(400_001)] }).waits[0]?.key).toBe(waits[0]?.key)
})

it('adds no wait for a non-fatal finding', () =>
  expect(withFindingWaits({ ...plan, findings: plan.findings.slice(1) }).waits).toEqual([]))
