import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { withConfirmedServers } from './confirmed-servers.ts'

const NAMES = ['one', 'two', 'three']
const clusterOf = (names: readonly string[]) =>
  convergedPlannerInput(
    buildPlannerInput({
      hosts: names.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` })),
      spec: buildSpec({ servers: { count: 3 } }),
    }).input,
  )
const { resolved: recorded, ...converged } = clusterOf(NAMES)
const { hosts } = converged.view

type Situation = {
  /** etcd's voters, or null if they aren't known. */
  readonly listed: readonly string[] | null
  /** The hosts that have been through a restore since the backup. */
  readonly restored?: readonly string[]
  readonly lost?: readonly string[]
}

/** The database has the servers one, two and three. */
const afterRestore = ({ listed, restored = [], lost = [] }: Situation) => {
  const reports = Object.entries(hosts).map(([id, host]): [string, object] => {
    const claim = { ...host.own.claim, incarnation: restored.includes(host.name) ? 2 : 1 }
    return [id, { ...host, own: { ...host.own, claim } }]
  })
  return {
    ...converged,
    incarnation: 1,
    artifacts: recorded.artifacts,
    previous: {
      ...recorded,
      lost: Object.fromEntries(lost.map((name) => [hostIdOf(name), { role: 'server', at: 0 }])),
    },
    view: { ...converged.view, hosts: Object.fromEntries(reports) },
    quorum: {
      incarnation: restored.length > 0 ? 2 : 1,
      listedAt: listed === null ? null : 0,
      voters: (listed ?? NAMES).map((name) => ({ host: hostIdOf(name), standing: 'voting' })),
    },
  }
}
const confirmed = (situation: Situation) => withConfirmedServers(afterRestore(situation)).previous

describe('a restore that the database has missed', () => {
  const most = ['two', 'three']

  it.each([
    { when: 'all servers report it', restored: NAMES, listed: null },
    { when: 'the others are declared lost', restored: ['one'], lost: most, listed: NAMES },
    { when: 'the other server is no member', restored: most, listed: most },
  ])('counts if $when', (situation) => {
    expect(confirmed(situation)?.incarnation).toBe(2)
  })

  it.each([
    { when: 'one server reports it, and lists only itself', restored: ['one'], listed: ['one'] },
    { when: "a member doesn't report it", restored: most, listed: NAMES },
    { when: 'the other server may be a member', restored: most, listed: null },
  ])("doesn't count if $when", (situation) => {
    expect(confirmed(situation)?.incarnation).toBe(1)
  })

  it("makes another server the first, if that one doesn't have the data", () => {
    const others = NAMES.filter((name) => hostIdOf(name) !== recorded.seed)
    expect(others.map(hostIdOf)).toContain(confirmed({ restored: others, listed: others })?.seed)
  })
})
