import { BARE_TOLD, type HostId, render } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import type { RunRow } from '../store/runs.ts'
import { emptyWorld } from '../world/world.ts'
import { wayBack } from './way-back.ts'

const NEW = 'v1.36.2+k3s1'

type Story = {
  /** The k3s version that took the snapshot. */
  readonly have: string
  readonly state?: RunRow['state']['kind']
  /** The k3s version that each of the two hosts runs. */
  readonly runs?: readonly [string, string]
  readonly startedAt?: number
}

/** Returns the rollback hint for a run in the given state. */
const told = ({ have, state = 'asking', runs = [NEW, have], startedAt = 5 }: Story): string | null => {
  const world = emptyWorld()
  const roles: Record<string, 'server' | 'agent'> = { 'h-one': 'server', 'h-two': 'agent' }
  const taken = { name: 'before-v1.36.2-k3s1-1', cluster: 'home', version: have, at: 10 }
  for (const [at, id] of Object.keys(roles).entries()) {
    const k3s = { state: 'active', runs: runs[at] }
    const facts = { ...BARE_TOLD, k3s, snapshots: at === 0 ? [taken] : [] }
    world.hosts.set(id as HostId, { id, facts: { value: { facts } } } as unknown as HostRow)
  }
  const settled = { roles, incarnation: 1 }
  world.clusters.set('home', { name: 'home', settled, spec: buildSpec() } as unknown as ClusterRow)
  const said = wayBack(world, { cluster: 'home', state: { kind: state }, startedAt } as unknown as RunRow)
  return said === null ? null : render(said)
}

it('suggests changing the spec to roll back within a minor version, and restoring the snapshot otherwise', () => {
  expect(told({ have: 'v1.36.1+k3s1' })).toBe(
    'to go back to k3s v1.36.1+k3s1, set k3s.version to v1.36.1+k3s1 in the spec and apply it',
  )
  expect(told({ have: 'v1.35.4+k3s1' })).toBe(
    'to go back to k3s v1.35.4+k3s1, run `drover restore home --snapshot before-v1.36.2-k3s1-1 --with-k3s`',
  )
})

it('suggests a rollback only for a stopped upgrade, not for a running or completed one', () => {
  const have = 'v1.36.1+k3s1'
  expect([told({ have, state: 'running' }), told({ have, state: 'done' })]).toEqual([null, null])
  expect(told({ have, runs: [NEW, NEW], startedAt: 20 })).toBeNull()
  expect(told({ have, startedAt: 20 })).not.toBeNull()
  expect([told({ have: '' }), told({ have: NEW })]).toEqual([null, null])
})
