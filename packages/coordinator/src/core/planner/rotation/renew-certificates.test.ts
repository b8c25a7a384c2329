import { formatMessage, type HostId, type PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import {
  convergedHostFacts,
  convergedPlannerInput,
  withFacts,
  withHostsOffline,
} from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { decideRenewal, type LastRenewal } from './renew-certificates.ts'

const names = ['one', 'two', 'three']
const hosts = [
  ...names.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
  buildHost({ name: 'four', ip: '10.0.0.14', labels: { role: 'worker' } }),
]
const { input } = buildPlannerInput({ hosts, spec: buildSpec({ datastore: 'etcd', servers: { names } }) })
const converged = convergedPlannerInput(input)
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const FOUR = hostIdOf('four')

const decide = (now: PlannerInput, due: readonly HostId[], last: [HostId, LastRenewal][] = []): string => {
  const decision = decideRenewal(now, { due: new Set(due), last: new Map(last) })
  if (decision.kind === 'restart') return `restart ${now.view.hosts[decision.action.host]?.name ?? ''}`
  return decision.kind === 'blocked' ? formatMessage(decision.why) : 'wait'
}
const withK3sDown = (id: HostId): PlannerInput => {
  const { k3s } = convergedHostFacts(converged, id)
  return withFacts(converged, { [id]: { k3s: k3s && { ...k3s, state: 'failed' } } })
}

describe('decideRenewal', () => {
  it('restarts one host at a time, servers first', () => {
    expect(decide(converged, [FOUR, TWO])).toBe('restart two')
    const first = decideRenewal(converged, { due: new Set([TWO]), last: new Map() })
    const open = first.kind === 'restart' ? [{ ...first.action, endedAt: null }] : []
    expect(decide({ ...converged, open }, [FOUR, ONE])).toBe('wait')
  })

  it("doesn't restart a server whose vote etcd needs, but still renews the agents", () => {
    const degraded = withHostsOffline(withK3sDown(TWO), TWO)
    expect(decide(degraded, [ONE])).toMatch(/^etcd needs the vote of one .*: two$/)
    expect(decide(degraded, [ONE, FOUR])).toBe('restart four')
  })

  it('restarts no other host while a renewal has left k3s down on one', () => {
    const last: [HostId, LastRenewal][] = [[FOUR, { at: converged.now, failure: 'it exits' }]]
    expect(decide(withK3sDown(FOUR), [ONE], last)).toBe('the restart of k3s on four failed: it exits')
    expect(decide(converged, [ONE], last)).toBe('restart one')
  })

  it('repeats a refused restart after an hour', () => {
    const after = (ms: number): string =>
      decide(converged, [ONE], [[ONE, { at: converged.now - ms, failure: 'forbidden' }]])
    expect([after(60_000), after(3_600_000)]).toEqual([
      'the restart of k3s on one failed: forbidden',
      'restart one',
    ])
  })
})
