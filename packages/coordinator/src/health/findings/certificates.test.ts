import type { HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findOldCaCertificates } from './certificates.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const cluster = { name: 'home', resolved: { roles: { [ONE]: 'server' } } } as unknown as ClusterRow

type Run = Pick<RunRow, 'state' | 'endedAt'>
type Scenario = { readonly isOfOtherCa?: true; readonly run?: Run }

/** Returns the findings for a server whose inventory was taken at time 100. */
const findingsFor = ({ isOfOtherCa, run }: Scenario): unknown => {
  const state = emptyFleetState()
  const inventory = { sections: { state: { certificates: { isOfOtherCa } } }, seenAt: { state: 100 } }
  state.hosts.set(ONE, { id: ONE, name: 'one', inventory } as unknown as HostRow)
  if (run !== undefined) state.runs.set('home', run as RunRow)
  return findOldCaCertificates(state, cluster).map(({ said: message }) => message.args)
}

const done = (endedAt: number): Run => ({ state: { kind: 'done' }, endedAt }) as Run
const running = { state: { kind: 'running' }, endedAt: null } as Run

it('a server with a certificate from an old CA is reported only if seen after the last run ended', () => {
  const named = [{ cluster: 'home', hosts: 'one' }]
  expect(findingsFor({ isOfOtherCa: true })).toEqual(named)
  expect(findingsFor({ isOfOtherCa: true, run: done(99) })).toEqual(named)
  expect(findingsFor({ isOfOtherCa: true, run: done(100) })).toEqual([])
  expect(findingsFor({ isOfOtherCa: true, run: running })).toEqual([])
  expect(findingsFor({})).toEqual([])
})
