import { type PlannerInput, formatMessage, renderK3sConfig } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkImmutableSettings } from './cluster-changes.ts'

const RANGES = { 'cluster-cidr': '10.42.0.0/16', 'service-cidr': '10.43.0.0/16' }

const inputOf = (running: readonly string[], wanted: string): PlannerInput => {
  const text = renderK3sConfig({
    ...RANGES,
    ...(running.length === 0 ? {} : { 'cluster-dns': [...running] }),
  })
  const k3s = { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 1 } as const
  const hosts = [buildHost({ name: 'one', facts: { k3s, config: { text, overridden: {} } } })]
  return buildPlannerInput({ hosts, spec: buildSpec({ options: { 'cluster-dns': wanted } }) }).input
}

it.each([
  [['10.43.0.10'], ['options.cluster-dns can\'t be changed on an existing cluster; it is "10.43.0.10"']],
  [[], ["options.cluster-dns can't be changed on an existing cluster; it is not set"]],
  [['10.43.0.53'], []],
])(
  "cluster-dns 10.43.0.53 is refused unless it equals the running cluster's value (%j)",
  (running, messages) => {
    expect(
      checkImmutableSettings(inputOf(running, '10.43.0.53')).map(({ said: message }) =>
        formatMessage(message),
      ),
    ).toEqual(messages)
  },
)
