import {
  type HostFacts,
  KUBELET_SYSCTLS,
  EMPTY_SYSCTL_STATE,
  type PlannerInput,
  formatMessage,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const hosts = [
  buildHost({ name: 'one' }),
  buildHost({ name: 'two', ip: '10.0.0.12', labels: { role: 'worker' } }),
]
const flag = { 'protect-kernel-defaults': true }
const bare = buildPlannerInput({ hosts, spec: buildSpec({ options: flag }) }).input
const ready = convergedPlannerInput(bare)
const kept = { ...EMPTY_SYSCTL_STATE, now: KUBELET_SYSCTLS, kept: KUBELET_SYSCTLS }

const actionsOf = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(({ kind, host }) => `${kind} ${input.view.hosts[host]?.name ?? host}`)
const whyOf = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.flatMap(({ kind, why }) => (kind === 'sysctl.set' ? [formatMessage(why)] : []))
const withBinary = (facts: Partial<HostFacts>): Partial<HostFacts> => ({
  binary: convergedHostFacts(bare, ONE).binary ?? null,
  ...facts,
})

describe('setSysctls', () => {
  it('sets sysctls after the binary install and before k3s starts', () => {
    expect(actionsOf(bare)).toEqual(['binary.install one', 'binary.install two'])
    const input = withFacts(bare, { [ONE]: withBinary({}) })
    expect(actionsOf(input)).toEqual(['binary.install two', 'sysctl.set one', 'k3s.config one'])
    expect(planRound(input).actions.find(({ kind }) => kind === 'sysctl.set')?.params).toEqual({
      values: KUBELET_SYSCTLS,
    })
    const stopped = { ...convergedHostFacts(bare, ONE), k3s: null, sysctls: EMPTY_SYSCTL_STATE }
    const waiting = planRound(withFacts(bare, { [ONE]: stopped }))
    expect(waiting.actions.map(({ kind }) => kind)).not.toContain('k3s.start')
    expect(waiting.waits.map(({ reason }) => formatMessage(reason))).toContain('still missing: kernel values')
    expect(actionsOf(withFacts(bare, { [ONE]: { ...stopped, sysctls: kept } }))).toContain('k3s.start one')
  })

  it("the reason shown for a sysctl.set step includes the host's current values", () => {
    const now = { ...KUBELET_SYSCTLS, 'kernel.panic': 7 }
    expect(whyOf(withFacts(ready, { [ONE]: { sysctls: { ...kept, now } } }))).toEqual([
      'protect-kernel-defaults needs these values; one has kernel.panic = 7',
    ])
    expect(whyOf(withFacts(ready, { [ONE]: { sysctls: { ...kept, kept: {} } } }))).toEqual([
      'protect-kernel-defaults needs these values; one has them now, but would lose them at the next reboot',
    ])
    expect(whyOf(withFacts(ready, { [TWO]: { sysctls: EMPTY_SYSCTL_STATE } }))[0]).toContain(
      'two has vm.overcommit_memory = unknown',
    )
  })

  it('sets sysctls only for roles with protect-kernel-defaults', () => {
    const of = (spec: PlannerInput['spec']): readonly string[] =>
      actionsOf(
        withFacts(convergedPlannerInput({ ...bare, spec }), {
          [ONE]: { sysctls: EMPTY_SYSCTL_STATE },
          [TWO]: { sysctls: EMPTY_SYSCTL_STATE },
        }),
      )
    expect(of(buildSpec())).toEqual([])
    expect(of(buildSpec({ agentOptions: flag }))).toEqual(['sysctl.set two'])
    expect(of(buildSpec({ serverOptions: flag }))).toEqual(['sysctl.set one'])
    expect(of(buildSpec({ options: flag, agentOptions: { 'protect-kernel-defaults': false } }))).toEqual([
      'sysctl.set one',
    ])
  })

  it('cluster deletion also cleans up a host on which Drover has only set sysctls', () => {
    const input = { ...bare, requests: [buildRequest('delete-cluster')] }
    expect(actionsOf(input)).toEqual([])
    expect(actionsOf(withFacts(input, { [TWO]: { sysctls: kept } }))).toEqual(['k3s.uninstall two'])
  })
})
