import type { HostView } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { describe, expect, test } from 'vitest'
import { rttUsOf } from './server-latency.ts'

describe('rttUsOf', () => {
  const one = hostIdOf('one')
  const two = hostIdOf('two')
  const between = (...hosts: readonly HostView[]): number | null =>
    rttUsOf(buildPlannerInput({ hosts }).input.view, [one, two])

  test('the round trip between two hosts is the lower of their two measurements', () => {
    expect(
      between(
        buildHost({ name: 'one', measured: { rttUs: { [two]: 175_000 } } }),
        buildHost({ name: 'two', measured: { rttUs: { [one]: 900 } } }),
      ),
    ).toBe(900)
  })

  test('returns null when neither host has measured the round trip', () => {
    expect(between(buildHost({ name: 'one' }), buildHost({ name: 'two' }))).toBeNull()
  })
})
