import {
  EMPTY_MANIFEST,
  type HostFacts,
  type PlannerInput,
  formatMessage,
  textDigest,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { desiredManifests } from './index.ts'
import { planRound } from '../plan-round.ts'

type Files = HostFacts['manifests']

const NAMES = ['one', 'two', 'three'] as const
const hosts = NAMES.map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at + 1)}` }))
const addons = ['a', 'b'].map((name) => ({
  name,
  manifest: `{ apiVersion: v1, kind: Pod, metadata: { name: ${name} } }`,
}))
const spec = buildSpec({ datastore: 'etcd', servers: { names: [...NAMES], count: 3 }, addons })
const input = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)
const [A = '', B = ''] = desiredManifests(input).map(({ sha256 }) => sha256)
const EMPTY = textDigest(EMPTY_MANIFEST)

const file = (sha256: string, more: Partial<Files[string]> = {}): Files[string] => ({
  sha256,
  changed: false,
  applied: true,
  ready: true,
  said: null,
  ...more,
})
/** Builds an input in which the servers have these manifest files. */
const having = (...files: readonly Files[]): PlannerInput =>
  withFacts(
    input,
    Object.fromEntries(NAMES.map((name, at) => [hostIdOf(name), { manifests: files[at] ?? files[0] ?? {} }])),
  )

const stepsOf = (of: PlannerInput): readonly string[] => {
  const { actions, waits } = planRound(of)
  return [
    ...actions.flatMap(({ kind, host, params, why }) =>
      kind === 'manifests.set'
        ? [`${of.view.hosts[host]?.name ?? ''}: ${JSON.stringify(params.files)} ${formatMessage(why)}`]
        : [],
    ),
    ...waits.filter(({ key }) => !key.startsWith('offline')).map(({ reason }) => formatMessage(reason)),
  ]
}
const sets = (host: string, name: string, sha256: string | null): string =>
  expect.stringContaining(`${host}: [${JSON.stringify({ name, sha256 })}]`) as string

it('writes add-ons to all servers one at a time', () => {
  expect(stepsOf(having({}))).toEqual(NAMES.map((name) => sets(name, 'a', A)))
  const late = file(A, { ready: false, said: 'default/a: ErrImageNeverPull' })
  expect(stepsOf(having({ a: late }))).toEqual(["add-on a isn't ready yet: default/a: ErrImageNeverPull"])
  // One server reporting the add-on as ready is enough, because all servers see the same pods.
  expect(stepsOf(having({ a: late }, { a: late }, { a: file(A) }))).toEqual(
    NAMES.map((name) => sets(name, 'b', B)),
  )
  expect(stepsOf(having({ a: file(A), b: file(B) }))).toEqual([])
})

it("doesn't wait for an add-on's pods while a lost volume has yet to be restored", () => {
  const stepsWith = (files: Files) => stepsOf({ ...having(files), awaitsVolumeRestore: true })
  const a = file(A, { ready: false })
  expect(stepsWith({ a: { ...a, applied: false } })).toEqual(["add-on a isn't ready yet"])
  expect(stepsWith({ a })).toEqual(NAMES.map((name) => sets(name, 'b', B)))
  expect(stepsWith({ a, b: file(B, { ready: false }) })).toEqual([])
})

it('restores a missing or edited manifest, and reports the edit', () => {
  const complete = { a: file(A), b: file(B) }
  const changed = { a: file('c'.repeat(64), { changed: true }), b: file(B) }
  expect(stepsOf(having(complete, changed, { b: file(B) }))).toEqual([
    `two: [{"name":"a","sha256":"${A}"}] someone has changed the manifests of a on two`,
    sets('three', 'a', A),
  ])
})

it('empties an unwanted manifest, then removes it once its objects are gone', () => {
  const wanted = { a: file(A), b: file(B) }
  const old = {
    ...wanted,
    x: file('d'.repeat(64)),
    'x-crds': file('e'.repeat(64)),
    'x-pool': file('f'.repeat(64)),
  }
  expect(stepsOf(having(old))).toEqual(NAMES.map((name) => sets(name, 'x-pool', EMPTY)))
  const { 'x-pool': _pool, ...rest } = old
  expect(stepsOf(having(rest))).toEqual(NAMES.map((name) => sets(name, 'x', EMPTY)))
  const going = { ...rest, x: file(EMPTY, { ready: false, said: null }) }
  expect(stepsOf(having(going))).toEqual(['the resources of add-on x are being deleted'])
  expect(stepsOf(having({ ...rest, x: file(EMPTY) }))).toEqual(NAMES.map((name) => sets(name, 'x', null)))
  const { x: _x, ...crds } = rest
  expect(stepsOf(having(crds))).toEqual(NAMES.map((name) => sets(name, 'x-crds', EMPTY)))
})

it('no manifests are written while a server is starting, and an offline server is skipped', () => {
  const starting = withFacts(having({}), {
    [hostIdOf('two')]: {
      k3s: { role: 'server', state: 'starting', wasActive: true, current: true, incarnation: 1 },
    },
  })
  expect(stepsOf(starting).filter((line) => line.includes('[{'))).toEqual([])
  const away = withHostsOffline(having({}), hostIdOf('three'))
  expect(stepsOf(away).filter((line) => line.includes('[{'))).toEqual([
    sets('one', 'a', A),
    sets('two', 'a', A),
  ])
})

it("deletes a handed-over add-on's files without emptying them, and still empties a removed one's", () => {
  const present = { a: file(A), 'a-crds': file(B), b: file(B) }
  const handedOver = [{ name: 'a', managed: false }, ...addons.slice(1)]
  const stepsFor = (files: Files) => stepsOf({ ...having(files), spec: { ...spec, addons: handedOver } })
  const deleted = JSON.stringify(['a', 'a-crds'].map((name) => ({ name, sha256: null })))
  expect(stepsFor(present)).toEqual(
    NAMES.map((name) => `${name}: ${deleted} add-on a, a-crds is handed over to another tool`),
  )
  expect(stepsFor({ 'a-other': file(B), b: file(B) })).toEqual(
    NAMES.map((name) => sets(name, 'a-other', EMPTY)),
  )
  expect(stepsFor({ b: file(B) })).toEqual([])
})

const OLD = 'c'.repeat(64)
const writesOf = (of: PlannerInput): readonly string[] => stepsOf(of).filter((line) => line.includes('[{'))

it.each<[string, Files]>([
  ['changed', { a: file(OLD), b: file(B) }],
  ['removed', { a: file(A), b: file(B), x: file(OLD) }],
])(
  'an add-on is not %s while an offline server has the old file, which it would apply again',
  (_title, files) => {
    const away = withHostsOffline(having(files), hostIdOf('three'))
    expect(writesOf(away)).toEqual([])
    expect(planRound(away).waits.map(({ on }) => on)).toContainEqual([hostIdOf('three')])
    expect(writesOf(having(files))).toHaveLength(3)
  },
)

it('a change that has reached one server goes on without an offline one', () => {
  const old = { a: file(OLD), b: file(B) }
  const away = withHostsOffline(having({ a: file(A), b: file(B) }, old, old), hostIdOf('three'))
  expect(writesOf(away)).toEqual([sets('two', 'a', A)])
})

it('a server that has missed a change gets it before its k3s is up', () => {
  const current = { a: file(A), b: file(B) }
  const starting = (...files: Files[]): PlannerInput =>
    withFacts(having(...files), {
      [hostIdOf('three')]: {
        k3s: { role: 'server', state: 'starting', wasActive: true, current: true, incarnation: 1 },
      },
    })
  const old = { a: file(OLD), b: file(B) }
  expect(writesOf(starting(current, current, old))).toEqual([sets('three', 'a', A)])
  expect(writesOf(starting(old))).toEqual([])
})
