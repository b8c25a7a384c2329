import { DEFAULT_REPORTED_FACTS, type HostId, formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { upgradeRollbackHint } from './run.ts'

const NEW = 'v1.36.2+k3s1'

type Scenario = {
  /** The k3s version that took the snapshot. */
  readonly have: string
  readonly state?: RunRow['state']['kind']
  /** The k3s version that each of the two hosts runs. */
  readonly runs?: readonly [string, string]
  readonly startedAt?: number
}

/** Returns the rollback hint for a run in the given state. */
const hintFor = ({ have, state = 'asking', runs = [NEW, have], startedAt = 5 }: Scenario): string | null => {
  const fleet = emptyFleetState()
  const roles: Record<string, 'server' | 'agent'> = { 'h-one': 'server', 'h-two': 'agent' }
  const taken = { name: 'before-v1.36.2-k3s1-1', cluster: 'home', version: have, at: 10 }
  for (const [at, id] of Object.keys(roles).entries()) {
    const k3s = { state: 'active', runs: runs[at] }
    const facts = { ...DEFAULT_REPORTED_FACTS, k3s, snapshots: at === 0 ? [taken] : [] }
    fleet.hosts.set(id as HostId, { id, facts: { value: { facts } } } as unknown as HostRow)
  }
  const resolved = { roles, incarnation: 1 }
  fleet.clusters.set('home', { name: 'home', resolved, spec: buildSpec() } as unknown as ClusterRow)
  const message = upgradeRollbackHint(fleet, {
    cluster: 'home',
    state: { kind: state },
    startedAt,
  } as unknown as RunRow)
  return message === null ? null : formatMessage(message)
}

it('the rollback hint suggests editing the spec after a patch upgrade, and a restore after a minor one', () => {
  expect(hintFor({ have: 'v1.36.1+k3s1' })).toBe(
    'to roll back to k3s v1.36.1+k3s1, set k3s.version to v1.36.1+k3s1 in the spec and apply it',
  )
  expect(hintFor({ have: 'v1.35.4+k3s1' })).toBe(
    'to roll back to k3s v1.35.4+k3s1, run `drover restore home --snapshot before-v1.36.2-k3s1-1 --with-k3s`',
  )
})

it('a rollback hint appears only for a stopped upgrade, not for a running or completed one', () => {
  const have = 'v1.36.1+k3s1'
  expect([hintFor({ have, state: 'running' }), hintFor({ have, state: 'done' })]).toEqual([null, null])
  expect(hintFor({ have, runs: [NEW, NEW], startedAt: 20 })).toBeNull()
  expect(hintFor({ have, startedAt: 20 })).not.toBeNull()
  expect([hintFor({ have: '' }), hintFor({ have: NEW })]).toEqual([null, null])
})
