import { formatMessage, type PlannerInput, renderK3sConfig } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'

type Host = Parameters<typeof buildHost>[0]

const inputOf = (spec: object, one: Partial<Host> = {}): PlannerInput =>
  buildPlannerInput({
    hosts: [buildHost({ name: 'one', ...one }), buildHost({ name: 'two', ip: '10.0.0.12' })],
    spec: buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] }, ...spec }),
  }).input

const errorsOf = (input: PlannerInput): readonly string[] =>
  buildPlan(input)
    .findings.filter(({ level, said }) => level === 'fatal' && /option|too-old/.test(said.code))
    .map(({ said }) => formatMessage(said))

it.each([
  [{ options: { 'kubelet-arg': ['node-ip=0.0.0.0'], 'bind-address': '0.0.0.0' } }, []],
  [{ serverOptions: { 'kubelet-arg': ['node-ip=10.0.0.11'], 'bind-address': '10.0.0.11' } }, []],
  [
    { options: { 'kubelet-arg': ['node_ip=10.0.0.11'] } },
    ['kubelet-arg gives two node-ip=10.0.0.11, but its node address is 10.0.0.12'],
  ],
  [
    { options: { 'bind-address': '10.0.0.11' } },
    ['two would listen only on 10.0.0.11 (bind-address), but other hosts reach it at 10.0.0.12'],
  ],
])("an address in the options must be the host's own: %j", (spec, errors) => {
  expect(errorsOf(inputOf(spec))).toEqual(errors)
})

it("a plan names the options that a host's policy denies", () => {
  const facts = { deniedOptions: ['*'] }
  expect(errorsOf(inputOf({ options: { debug: true } }, { facts }))).toEqual([])
  expect(errorsOf(inputOf({ options: { docker: true } }, { facts }))).toEqual([
    'the policy of one denies docker',
  ])
})

it("a new server can't join one that has kept another value of a critical option", () => {
  const text = renderK3sConfig({ 'cluster-cidr': '10.42.0.0/16', 'service-cidr': '10.43.0.0/16' })
  const facts = {
    k3s: { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 1 },
    config: { text, overridden: {}, kept: { disable: ['servicelb', 'local-path'] } },
  } as const
  const spec = { servers: { names: ['one', 'two'] }, agents: undefined }
  expect(errorsOf(inputOf({ ...spec, options: { disable: ['servicelb'] } }, { facts }))).toEqual([])
  expect(errorsOf(inputOf(spec, { facts }))).toEqual([
    "k3s doesn't let a server join unless disable is the same on all, but it is servicelb on one and without servicelb on two",
  ])
})
