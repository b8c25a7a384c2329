import {
  type Action,
  createMessage,
  EMPTY_MANIFEST,
  type HostFacts,
  type Plan,
  textDigest,
} from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from './planner/actions/action.ts'
import { type DeletionReview, findUnapprovedDeletion } from './unapproved-deletions.ts'

const ONE = hostIdOf('one')
const WHY = createMessage('why.leave', { host: 'one' })
const EMPTY = textDigest(EMPTY_MANIFEST)
const addons = [
  { name: 'till', manifest: '{ apiVersion: v1, kind: Namespace, metadata: { name: till } }' },
  { name: 'given', managed: false as const },
]
const spec = { ...buildSpec(), servers: { names: ['one'], count: 1 }, addons }
const stored = convergedPlannerInput(buildPlannerInput({ spec, hosts: [buildHost({ name: 'one' })] }).input)

const planOf = (...actions: readonly Action[]): Plan =>
  ({ cluster: 'home', phases: [{ lines: actions.map((action) => ({ action })) }] }) as unknown as Plan
const write = (name: string, sha256: string | null): Action =>
  makeAction(['manifests.set', ONE], { cluster: 'home', files: [{ name, sha256 }] }, WHY)
const uninstall = (more = {}): Action =>
  makeAction(['k3s.uninstall', ONE], { cluster: 'home', role: 'server', ...more }, WHY)

const review = (action: Action, more: Partial<DeletionReview> = {}, facts: Partial<HostFacts> = {}) => {
  const own = stored.view.hosts[ONE]?.own
  const factsOf = () => own && { ...own, ...facts }
  return findUnapprovedDeletion({
    plan: planOf(action),
    stored,
    approved: [],
    factsOf,
    nameOf: () => 'one',
    ...more,
  })
}
const having = (name: string, sha256 = 'b'.repeat(64)): Partial<HostFacts> => ({
  manifests: { [name]: { sha256, changed: false, applied: true, ready: true, said: null } },
})

describe('an automatic run', () => {
  it.each([
    ['empties an add-on that the stored spec lacks', 'stock', EMPTY],
    ['overwrites an add-on that the stored spec has in another version', 'till', 'c'.repeat(64)],
  ])('needs a person if it %s, unless an approved plan did so', (_, name, sha256) => {
    const action = write(name, sha256)
    expect(review(action, {}, having(name))).toContain(`could delete objects of add-on ${name}`)
    expect(review(action, { approved: [planOf(action)] }, having(name))).toBeNull()
  })

  it.each([
    ['changes an add-on that is as stored', write('till', EMPTY), {}],
    ['finishes a removal', write('stock', EMPTY), having('stock', EMPTY)],
    ['hands an add-on over', write('given', null), having('given')],
    ['clears a server that has missed a restore', write('stock', EMPTY), { ...having('stock'), claim: null }],
    ["changes a host's role", uninstall({ rejoins: true }), {}],
  ])('goes ahead if it %s', (_, action, facts) => {
    expect(review(action, {}, facts)).toBeNull()
  })

  it('uninstalls k3s only from a host whose removal was approved', () => {
    expect(review(uninstall())).toMatch(
      /^that would uninstall .* \(on one\): review it with drover apply home$/,
    )
    expect(review(uninstall(), { approved: [planOf(uninstall())] })).toBeNull()
    for (const change of [{ leaving: [ONE] }, { lost: { [ONE]: { role: 'server' as const, at: 0 } } }])
      expect(
        review(uninstall(), { stored: { spec, resolved: { ...stored.resolved, ...change } } }),
      ).toBeNull()
  })
})
