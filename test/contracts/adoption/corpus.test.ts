import { type ExistingK3s, formatMessage, type PlannerInput } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { expect, it } from 'vitest'
import { writeAdoptedSpec } from '../../../packages/coordinator/src/core/adoption/write-spec.ts'
import { diffK3sSettingsOnHost } from '../../../packages/coordinator/src/core/planner/adoption/adopt-existing.ts'
import { membersOf } from '../../../packages/coordinator/src/core/planner/cluster-state/members.ts'
import { hostConfig } from '../../../packages/coordinator/src/core/planner/desired-state/host-config.ts'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'
import { resolveConfig } from '../../../packages/coordinator/src/core/planner/resolve/resolve-config.ts'
import { hostIdOf } from '../../kit/builders/host-id.ts'
import { buildHost } from '../../kit/builders/host.ts'
import { buildClusterView, TEST_ARTIFACTS } from '../../kit/builders/planner-input.ts'
import { type CorpusHost, hostsOf, readCorpus } from '../../kit/configs/corpus.ts'
import { differingSettings } from '../../kit/configs/differing-settings.ts'
import { CORPUS_K3S_SHA256, existingK3sOf } from '../../kit/configs/existing-k3s.ts'
import { handwrittenSpecOf } from '../../kit/configs/handwritten-spec.ts'

type Machine = CorpusHost & { readonly existing?: ExistingK3s }

const keptOn = (input: PlannerInput, { name, existing }: Machine): readonly string[] =>
  membersOf(input).flatMap((member) =>
    member.name === name && existing !== undefined
      ? Object.keys(diffK3sSettingsOnHost(input, member, existing).kept)
      : [],
  )

/** Lists the spec's errors, its plan's, and each setting that a host doesn't get from it. */
const problemsOf = (text: string, machines: readonly Machine[]): readonly string[] => {
  const { spec, faults } = parseSpec(text)
  if (spec === null) return faults.map(({ path, reason }) => `${path} ${reason}`)
  const hosts = machines.map(({ name, addresses, existing }) =>
    buildHost({ name, measured: { addresses, ...(existing === undefined ? {} : { existing }) } }),
  )
  const base = { now: 0, spec, view: buildClusterView('home', hosts), requests: [], open: [], waiting: {} }
  const adoption = machines[0]?.existing === undefined ? {} : { isAdoption: true as const }
  const resolved = resolveConfig({
    ...base,
    ...adoption,
    incarnation: 1,
    artifacts: TEST_ARTIFACTS,
    previous: null,
  })
  const input = { ...base, resolved: resolved.resolved }
  return [
    ...[...resolved.findings, ...planRound(input).findings].flatMap(({ level, said }) =>
      level === 'fatal' ? formatMessage(said) : [],
    ),
    ...machines.flatMap((machine) =>
      [
        ...differingSettings(machine, {
          config: hostConfig(input, hostIdOf(machine.name)),
          snapshots: spec.snapshots,
        }),
        ...keptOn(input, machine),
      ].map((flag) => `${machine.name} ${flag}`),
    ),
  ]
}

const CORPUS = readCorpus()

it.each(CORPUS)('the configuration $id can be written as a spec', (configuration) => {
  expect(problemsOf(handwrittenSpecOf(configuration), hostsOf(configuration))).toEqual([])
})

it.each(CORPUS)('the configuration $id is adopted with every setting in the spec', (configuration) => {
  const machines = hostsOf(configuration).map((host, _at, all) =>
    Object.assign({ defaultInterface: 'eth0', existing: existingK3sOf(host, all) }, host),
  )
  const sha256 = { amd64: CORPUS_K3S_SHA256, arm64: null }
  const { text } = writeAdoptedSpec(machines, { cluster: 'home', sha256, archOf: () => 'amd64' })
  expect(problemsOf(text, machines)).toEqual([])
})

it('the comparison notices a lost, a changed and an added setting', () => {
  const [host] = hostsOf({
    id: 1,
    kind: 'config',
    s: { 'kubelet-arg': ['a=1', 'b=2'], 'tls-san': 'a.localhost', v: 2 },
  })
  const config = {
    'kubelet-arg': ['a=1'],
    v: 3,
    'flannel-iface': 'eth1',
    'etcd-arg': ['quota-backend-bytes=1'],
  }
  expect(differingSettings(host, { config, snapshots: false }).toSorted()).toEqual([
    'etcd-arg',
    'flannel-iface',
    'kubelet-arg',
    'tls-san',
    'v',
  ])
})

it('a configuration with `key+` and aliases counts like one with the plain names', () => {
  const s = {
    'kubelet-arg': 'v=2',
    'kubelet-arg+': ['max-pods=9'],
    'tls-san+': 'a.lan',
    'kube-controller-arg': 'v=2',
  }
  const configuration = { id: 1, kind: 'config', s }
  expect(hostsOf(configuration)[0].settings['kubelet-arg']).toEqual(['v=2', 'max-pods=9'])
  expect(problemsOf(handwrittenSpecOf(configuration), hostsOf(configuration))).toEqual([])
})
