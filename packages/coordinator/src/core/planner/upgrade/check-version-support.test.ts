import { type ClusterSpec, formatMessage, type SelfReportedFacts } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkVersionSupport } from './check-version-support.ts'

const GATE = { 'kubelet-arg': ['feature-gates=MemoryManager=true'] }

const REMOVED = "Kubernetes v1.36 removed the feature gate MemoryManager, and k3s doesn't start with it"

const specOf = (version: string, options: ClusterSpec['options'] = GATE): ClusterSpec =>
  buildSpec({ k3s: { version: `${version}+k3s1`, origin: 'release' }, options })

type Change = Omit<Parameters<typeof checkVersionSupport>[0], 'view'>

const check = (change: Change, kept: Record<string, string[]> = {}): readonly string[] => {
  const config = { text: '', kept } as unknown as SelfReportedFacts['config']
  const hosts = [
    buildHost({ name: 'one', cluster: change.spec.cluster, facts: { config } }),
    buildHost({ name: 'other', cluster: 'other', facts: { config } }),
  ]
  const { view } = buildPlannerInput({ hosts, spec: change.spec }).input
  return checkVersionSupport({ ...change, view }).map(({ level, said }) => `${level} ${formatMessage(said)}`)
}

it.each<[string, string, Omit<Change, 'spec'>]>([
  ['a new cluster', 'fatal', {}],
  ['a minor upgrade', 'fatal', { approved: specOf('v1.35.4') }],
  ['a change that adds it', 'fatal', { approved: specOf('v1.36.2', {}) }],
  ['an unchanged spec', 'asks', { approved: specOf('v1.36.2') }],
  ['a patch upgrade', 'asks', { approved: specOf('v1.36.1') }],
  ['an adoption', 'asks', { isAdoption: true }],
])('a removed gate in %s has the level %s', (_title, level, before) => {
  expect(check({ ...before, spec: specOf('v1.36.2') })).toEqual([
    `${level} ${REMOVED} in options.kubelet-arg`,
  ])
})

it('a removed gate that an adoption kept on a member refuses the upgrade, and names the file', () => {
  expect(check({ approved: specOf('v1.35.4', {}), spec: specOf('v1.36.2', {}) }, GATE)).toEqual([
    `fatal ${REMOVED} in kubelet-arg in /etc/rancher/k3s/config.yaml.d/60-adopted.yaml on one`,
  ])
})

it.each<[string, string, Omit<Change, 'spec'>]>([
  ['a new cluster', 'fatal', {}],
  ['a change that adds it', 'fatal', { approved: specOf('v1.33.3', {}) }],
  ['a minor upgrade', 'asks', { approved: specOf('v1.32.5', { 'etcd-s3-retention': 5 }) }],
  ['a recovery', 'asks', { isRestore: true }],
])('an option that the release lacks in %s has the level %s', (_title, level, before) => {
  expect(check({ ...before, spec: specOf('v1.33.3', { 'etcd-s3-retention': 5 }) })).toEqual([
    `${level} options has the option etcd-s3-retention, which this k3s release lacks and would skip`,
  ])
})
