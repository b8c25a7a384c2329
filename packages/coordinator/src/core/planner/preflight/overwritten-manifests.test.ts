import { type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'

const ONE = hostIdOf('one')
const traits = { editedManifests: ['coredns.yaml', 'traefik.yaml'] }
const cluster = convergedPlannerInput(
  buildPlannerInput({ hosts: [buildHost({ name: 'one', measured: { traits } })] }).input,
)

const found = (input: PlannerInput): readonly string[] =>
  buildPlan(input)
    .findings.map(({ said: message }) => formatMessage(message))
    .filter((text) => text.includes('manifests'))

it('lists the edited manifests that a server restart will overwrite', () => {
  expect(found(cluster)).toEqual([])
  const k3s = cluster.view.hosts[ONE]?.own.k3s ?? null
  if (k3s === null) throw new Error('no k3s')
  expect(found(withFacts(cluster, { [ONE]: { k3s: { ...k3s, current: false } } }))).toEqual([
    'k3s restarts on one and rewrites its own manifests in /var/lib/rancher/k3s/server/manifests, which undoes the manual changes to coredns.yaml, traefik.yaml',
  ])
})
