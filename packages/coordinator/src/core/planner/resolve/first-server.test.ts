import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { resolveConfig } from './resolve-config.ts'

const NAMES = ['a', 'b', 'c']
const a = hostIdOf('a')
const b = hostIdOf('b')
const c = hostIdOf('c')
const specOf = (servers: object) => buildSpec({ datastore: 'etcd', servers })
const healthy = convergedPlannerInput(
  buildPlannerInput({
    hosts: [...NAMES, 'd'].map((name, at) => buildHost({ name, ip: `10.0.0.${11 + at}` })),
    spec: specOf({ names: NAMES }),
  }).input,
)

const resolve = (input: typeof healthy, previous: object, more: object = {}) => {
  const before = { ...healthy.resolved, ...previous }
  const { incarnation, artifacts } = before
  const { resolved, findings } = resolveConfig({
    ...input,
    previous: before,
    incarnation,
    artifacts,
    ...more,
  })
  const errors = findings.filter(({ level }) => level === 'fatal').map(({ said }) => said.code)
  return { resolved, errors, codes: findings.map(({ said }) => said.code) }
}

describe('a cluster that shrinks to a has to move', () => {
  const unfinished = {
    leaving: [b, c],
    incarnation: 2,
    move: { servers: [a, b], log: { term: 1, index: 1 } },
  }
  const move = (servers: object, indexes: readonly number[], previous: object = {}) =>
    resolve(
      { ...healthy, spec: specOf(servers) },
      { ...unfinished, ...previous },
      {
        etcdLogs: Object.fromEntries(
          indexes.map((index, at) => [hostIdOf(NAMES[at]), { term: 2, index }] as const),
        ),
      },
    )

  it('a stays if a majority has no newer log', () => {
    const { resolved, codes } = move({ count: 1 }, [5, 9, 5])
    expect(resolved).toMatchObject({ seed: a, leaving: [b, c].toSorted(), move: { servers: [a, c] } })
    expect(codes).not.toContain('finding.stays-for-data')
  })

  it('b stays instead of a if only its log has every write', () => {
    const { resolved, errors, codes } = move({ count: 1 }, [5, 9])
    expect([resolved.seed, resolved.leaving, errors]).toEqual([b, [a, c].toSorted(), []])
    expect(codes).toContain('finding.stays-for-data')
  })

  it('b stays beside a if the spec names a', () => {
    const { resolved, errors } = move({ names: ['a'] }, [5, 9])
    expect([resolved.seed, resolved.leaving, errors]).toEqual([b, [c], []])
  })

  it('b stays although it was declared lost', () => {
    const { resolved } = move({ count: 1 }, [5, 9], { lost: { [b]: { role: 'server', at: 1 } } })
    expect([resolved.seed, resolved.leaving, resolved.lost]).toEqual([b, [a, c].toSorted(), {}])
  })
})

it('a leaving voter stays if the server that was to stay is replaced by a new host', () => {
  const input = { ...withHostsOffline(healthy, a), spec: specOf({ names: ['d'] }) }
  const { resolved, errors } = resolve(input, { leaving: [b, c], lost: { [a]: { role: 'server', at: 1 } } })
  expect([resolved.seed, resolved.leaving, errors]).toEqual([b, [a, c].toSorted(), []])
})

const restored = withFacts(healthy, {
  [a]: { claim: { ...healthy.view.hosts[a].own.claim, incarnation: 2 } },
})

it.each([
  ['never began', healthy, 1],
  ['is under way', { ...healthy, open: [{ kind: 'k3s.restore', host: a }] }, 2],
  ['may have happened on a server that is off', withHostsOffline(healthy, a), 2],
  ['has happened on the first server', restored, 2],
])("a plan's incarnation after a restore that %s", (_, input, expected) => {
  expect(resolve(input, { incarnation: 2 }).resolved.incarnation).toBe(expected)
})
