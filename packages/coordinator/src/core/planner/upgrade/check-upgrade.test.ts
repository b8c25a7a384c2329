import { type HostMeasurements, type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkUpgrade } from './check-upgrade.ts'

const clusterOf = (traits: HostMeasurements['traits'], upgrade?: object): PlannerInput => {
  const one = buildHost({ name: 'one', measured: traits === undefined ? {} : { traits } })
  const input = convergedPlannerInput(buildPlannerInput({ hosts: [one] }).input)
  const k3s = { version: 'v1.36.3+k3s1' }
  return { ...input, spec: buildSpec({ k3s, ...(upgrade === undefined ? {} : { upgrade }) }) }
}

/** Returns the findings without the rollback note, which every upgrade has. */
const found = (input: PlannerInput): readonly string[] =>
  checkUpgrade(input)
    .slice(1)
    .map(({ level, said: message }) => `${level} ${formatMessage(message)}`)

it('reports other upgrade tools, and containerd templates tied to the old k3s', () => {
  const plan = 'plan system-upgrade/server of the system upgrade controller'
  expect(found(clusterOf({ managers: [plan], pinnedTemplates: ['/x/config-v3.toml.tmpl'] }))).toEqual([
    `asks ${plan} may upgrade this k3s too, and undo what Drover does`,
    'asks /x/config-v3.toml.tmpl on one names the folder of the k3s that runs now: after the upgrade, pods fail to start there',
  ])
  expect(found(clusterOf(undefined))).toEqual([])
})

it("the upgrade check reports that a single host won't be drained, as its pods have nowhere to go", () => {
  expect(found(clusterOf(undefined, { drain: true }))).toEqual([
    "note one isn't drained: no other host could take its pods",
  ])
})

it("the only agent isn't drained beside a server that a taint keeps its pods off", () => {
  const hosts = ['one', 'two'].map((name) => buildHost({ name }))
  const roles = { servers: { names: ['one'] }, agents: { names: ['two'] } }
  const input = convergedPlannerInput(buildPlannerInput({ hosts, spec: buildSpec(roles) }).input)
  const foundWith = (effect: 'NoExecute' | 'PreferNoSchedule'): readonly string[] => {
    const servers = { names: ['one'], taints: [{ key: 'CriticalAddonsOnly', value: 'true', effect }] }
    const k3s = { version: 'v1.36.3+k3s1' }
    return found({ ...input, spec: buildSpec({ ...roles, servers, k3s, upgrade: { drain: true } }) })
  }
  expect(foundWith('NoExecute')).toEqual(["note two isn't drained: no other host could take its pods"])
  expect(foundWith('PreferNoSchedule')).toEqual([])
})
