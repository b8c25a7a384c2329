import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const names = ['one', 'w1', 'w2']
const hosts = names.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const labelled = (labels?: Record<string, string>): PlannerInput['spec'] =>
  buildSpec({ servers: { names: ['one'] }, agents: { names: ['w1', 'w2'], ...(labels ? { labels } : {}) } })
const converged = convergedPlannerInput(buildPlannerInput({ hosts, spec: labelled({ tier: 'web' }) }).input)
const W1 = hostIdOf('w1')

const having = (id: typeof W1, facts: Partial<HostFacts>, input = converged): PlannerInput =>
  withFacts(input, { [id]: facts })
/** Returns the input as it is before any server reports the Node's managed labels. */
const withUnreportedLabels = (input: PlannerInput): PlannerInput => {
  const host = input.view.hosts[W1]
  if (host === undefined) throw new Error('no host')
  const { given: _, ...external } = host.external
  return { ...input, view: { ...input.view, hosts: { ...input.view.hosts, [W1]: { ...host, external } } } }
}
const labels = (input: PlannerInput): readonly unknown[] =>
  planRound(input).actions.flatMap(({ kind, params }) => (kind === 'node.label' ? [params] : []))

describe('labelNodes', () => {
  it('does nothing when the labels match the spec', () => expect(plannedActions(converged)).toEqual([]))

  it("the first server adds a Node's missing labels, even while that Node's host is offline", () => {
    const host = having(W1, { given: [] })
    const away = { ...host.view.hosts[W1], online: { value: false, seenAt: 0 } }
    const view = { ...host.view, hosts: { ...host.view.hosts, [W1]: away } } as PlannerInput['view']
    for (const input of [host, { ...host, view }])
      expect(labels(input)).toMatchObject([{ member: W1, given: ['tier=web'] }])
    expect(plannedActions(host)).toEqual(['node.label one'])
  })

  it("obsolete labels that appear only in the host's k3s config are removed from its Node", () => {
    const before = having(W1, { given: [] })
    expect(labels({ ...before, spec: labelled() })).toContainEqual(
      expect.objectContaining({ member: W1, given: [], gone: ['tier=web'] }),
    )
  })

  it("labelling waits for the API, and for a newly started host's Node to register", () => {
    const down = withFacts(having(W1, { given: [] }), {}, 'down')
    expect([labels(down), plannedWaits(down)]).toEqual([[], expect.arrayContaining(['api one'])])
    expect([labels(withUnreportedLabels(converged)), plannedWaits(withUnreportedLabels(converged))]).toEqual([
      [],
      ['registered w1'],
    ])
    expect(plannedWaits(withUnreportedLabels({ ...converged, spec: labelled() }))).not.toContain(
      'registered w1',
    )
  })

  it('labelling is skipped if a Node needs over 64 labels', () => {
    const many = Object.fromEntries(Array.from({ length: 65 }, (_, at) => [`l${String(at)}`, '']))
    expect(labels({ ...converged, spec: labelled(many) })).toEqual([])
  })
})
