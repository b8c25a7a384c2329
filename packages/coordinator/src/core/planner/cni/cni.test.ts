import { type ClusterSpec, formatMessage, type HostFacts, type PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { desiredManifests } from '../addons/index.ts'
import { planRound } from '../plan-round.ts'
import { checkCniChange } from './other-cni.ts'

const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const chart = (name: string, bootstrap = true) => ({
  name,
  repository: 'https://charts.example.org',
  chart: name,
  version: '1.0.0',
  bootstrap,
})
const withoutFlannel = (...addons: readonly ReturnType<typeof chart>[]): ClusterSpec =>
  buildSpec({ network: { flannel: 'none' }, addons: [...addons] })
const fresh = (spec: ClusterSpec): PlannerInput => buildPlannerInput({ hosts, spec }).input

/** Builds a cluster whose k3s runs, whose Nodes aren't Ready, and in which only these add-ons are. */
const notReady = (spec: ClusterSpec, readyAddons: readonly string[] = []): PlannerInput => {
  const input = convergedPlannerInput(fresh(spec))
  const manifests: HostFacts['manifests'] = Object.fromEntries(
    desiredManifests(input).map(({ name, sha256 }) => [
      name,
      { sha256, applied: true, ready: readyAddons.includes(name), said: null },
    ]),
  )
  return withFacts(input, { [ONE]: { node: 'notReady', manifests }, [TWO]: { node: 'notReady' } })
}

const cniFindings = (input: PlannerInput): readonly string[] =>
  planRound(input).findings.flatMap(({ level, said }) =>
    said.code.includes('cni') ? [`${level} ${said.code}`] : [],
  )

it.each([
  [[], 'asks finding.cni-needed'],
  [[chart('cilium')], 'note finding.cni-addon'],
  [[chart('antrea')], 'note finding.cni-guess'],
])('the plan says where the CNI comes from until a Node is Ready: %j', (addons, expected) => {
  const spec = withoutFlannel(...addons)
  expect([fresh(spec), notReady(spec), convergedPlannerInput(fresh(spec))].map(cniFindings)).toEqual([
    [expected],
    [expected],
    [],
  ])
})

it("warns that Cilium's operator doesn't fit on one Node", () => {
  const spec = { ...withoutFlannel(chart('cilium')), agents: { names: [] } } as ClusterSpec
  expect(cniFindings(fresh(spec))).toContain('asks finding.cni-replicas')
})

it('a bootstrap add-on is on the server before k3s starts, with its cached chart, and the others follow', () => {
  const cached = { name: 'cilium', chart: `sha256:${'c'.repeat(64)}`, bootstrap: true }
  const spec = buildSpec({ network: { flannel: 'none' }, addons: [chart('web', false), cached] })
  const steps = buildPlan(fresh(spec)).phases.flatMap(({ lines }) =>
    lines.flatMap(({ action }) => {
      if (action.kind !== 'manifests.set') return action.kind === 'k3s.start' ? [action.kind] : []
      return action.params.files.map((file) => (file.chart === undefined ? file.name : `${file.name} cached`))
    }),
  )
  expect(steps).toEqual(['cilium cached', 'k3s.start', 'k3s.start', 'web'])
})

it("an ordinary add-on's time limit doesn't run while the CNI is awaited, but a bootstrap add-on's does", () => {
  const spec = withoutFlannel(chart('cloud'), chart('web', false))
  expect(plannedWaits(notReady(spec))).toEqual(['cni one', 'cni two', 'manifest one'])
  expect(plannedWaits(notReady(spec, ['cloud']))).toEqual(['cni one', 'cni two'])
})

it('the wait has a limit once the CNI is known to be there, and the usual one for a missing Node', () => {
  const byHand = notReady(withoutFlannel())
  expect(plannedWaits(withFacts(byHand, { [ONE]: { node: 'ready' } }))).toEqual(['cni-pod two'])
  expect(plannedWaits(withFacts(byHand, { [TWO]: { node: 'absent' } }))).toContain('node two')
  expect(plannedWaits(notReady(withoutFlannel(chart('cilium')), ['cilium']))).toEqual([
    'cni-pod one',
    'cni-pod two',
  ])
})

const named = (cni: 'cilium' | 'calico'): ClusterSpec => buildSpec({ network: { flannel: 'none', cni } })

it.each([
  [buildSpec(), withoutFlannel(chart('cilium')), ['from flannel to Cilium']],
  [withoutFlannel(), buildSpec(), ['from another CNI to flannel']],
  [named('cilium'), withoutFlannel(chart('calico')), ['from Cilium to Calico']],
  [withoutFlannel(chart('cilium')), named('cilium'), ["cilium is the cluster's CNI"]],
  [withoutFlannel(), named('cilium'), []],
])('a change of CNI gets a warning only on a cluster that has run (%#)', (approved, spec, expected) => {
  const messagesAfter = ({ resolved: previous, ...input }: PlannerInput): readonly string[] =>
    checkCniChange({ ...input, spec, approved, previous, incarnation: 1, artifacts: previous.artifacts }).map(
      ({ said }) => formatMessage(said),
    )
  expect(messagesAfter(convergedPlannerInput(fresh(approved)))).toEqual(
    expected.map((text): unknown => expect.stringContaining(text)),
  )
  expect(messagesAfter(fresh(approved))).toEqual([])
})
