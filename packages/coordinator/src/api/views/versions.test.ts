import { DEFAULT_REPORTED_FACTS, type HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { versionsView } from './versions.ts'

const HAVE = 'v1.36.2+k3s1'
const OLD = 'v1.35.1+k3s1'

it('versionsView groups hosts by version, and lists hosts without a cluster separately', () => {
  const state = emptyFleetState()
  const roles: Record<string, 'server' | 'agent'> = {}
  for (const [name, version, agentVersion] of [
    ['one', HAVE, '0.2.0'],
    ['two', OLD, '0.1.0'],
    ['three', HAVE, '0.2.0'],
    ['four', null, '0.2.0'],
    ['free', null, '0.1.0'],
  ] as const) {
    const id = `h-${name}` as HostId
    const binary = version === null ? null : { version, sha256: '' }
    const facts = { value: { facts: { ...DEFAULT_REPORTED_FACTS, binary }, cluster: null }, seenAt: 1 }
    state.hosts.set(id, { id, name, agentVersion, facts } as unknown as HostRow)
    if (name !== 'free') roles[id] = 'agent'
  }
  const cluster = { name: 'home', resolved: { roles }, spec: { k3s: { version: HAVE } } }
  state.clusters.set('home', cluster as unknown as ClusterRow)
  const newest = new Map([['v1.36', 'v1.36.4+k3s1']])
  const shown = versionsView(state, { own: '0.2.0', newest })
  expect(
    shown.map((one) => [one.cluster, one.program, one.version, one.hosts.join(' '), one.newest]),
  ).toEqual([
    ['home', 'k3s', HAVE, 'one three', 'v1.36.4+k3s1'],
    ['home', 'k3s', OLD, 'two', null],
    ['home', 'k3s', null, 'four', null],
    ['home', 'drover-agent', '0.2.0', 'four one three', null],
    ['home', 'drover-agent', '0.1.0', 'two', null],
    [null, 'drover-agent', '0.1.0', 'free', null],
    [null, 'coordinator', '0.2.0', '', null],
  ])
})
